package raftgroup

import (
	"context"
	"io"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/store"
)

// Appends and snapshots enter Raft's main loop here, one at a time. hashicorp/raft installs
// every snapshot and then discards the whole log, also entries after the snapshot that it has
// acknowledged. And it cannot match an append against a snapshot once its log goes on from there.

// lockLog keeps other appends and snapshots from being delivered until unlockLog.
func (t *transport) lockLog(ctx context.Context) error {
	select {
	case t.admitting <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-t.ctx.Done():
		return t.stopped()
	}
}

func (t *transport) unlockLog() { <-t.admitting }

// deliverAppend hands an append to the main loop.
func (t *transport) deliverAppend(ctx context.Context, req *raft.AppendEntriesRequest) (<-chan raft.RPCResponse, error) {
	if err := t.lockLog(ctx); err != nil {
		return nil, err
	}
	defer t.unlockLog()
	return t.deliver(ctx, t.matchRows(req), nil)
}

// matchRows returns req without its consistency check if the preceding entry is the last one in
// the rows, and is no longer in the log, where Raft would look for it.
func (t *transport) matchRows(req *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	pos := t.g.fsm.pos.Load()
	if req.PrevLogEntry != pos.index || req.PrevLogTerm != pos.term {
		return req
	}
	if first, _ := t.g.logs.FirstIndex(); first != 0 && first <= pos.index {
		return req
	}
	matched := *req
	matched.PrevLogEntry, matched.PrevLogTerm = 0, 0
	return &matched
}

// deliverSnapshot hands a snapshot to the main loop, unless this replica has the snapshot's last
// entry. In that case it commits its own log up to there, and the stream is discarded.
func (t *transport) deliverSnapshot(ctx context.Context, req *raft.InstallSnapshotRequest, stream io.Reader) (<-chan raft.RPCResponse, error) {
	if err := t.lockLog(ctx); err != nil {
		return nil, err
	}
	defer t.unlockLog()
	probe := t.matchRows(&raft.AppendEntriesRequest{
		RPCHeader: req.RPCHeader, Term: req.Term,
		PrevLogEntry: req.LastLogIndex, PrevLogTerm: req.LastLogTerm, LeaderCommitIndex: req.LastLogIndex,
	})
	answer, err := t.deliver(ctx, probe, nil)
	if err != nil {
		return nil, err
	}
	resp, err := t.await(ctx, answer)
	if err != nil {
		return nil, err
	}
	if r := resp.(*raft.AppendEntriesResponse); r.Success || r.Term > req.Term {
		return t.skipSnapshot(stream, &raft.InstallSnapshotResponse{Term: r.Term, Success: r.Success}), nil
	}
	if pos := t.g.fsm.pos.Load(); pos.index >= req.LastLogIndex && pos.term >= req.LastLogTerm {
		return nil, store.Errorf(store.KindConflict, "receive snapshot", "it ends with entry %d, and the rows are at %d", req.LastLogIndex, pos.index)
	}
	return t.deliver(ctx, req, stream)
}

// skipSnapshot reads a stream to its end, and answers in Raft's place.
func (t *transport) skipSnapshot(stream io.Reader, resp *raft.InstallSnapshotResponse) <-chan raft.RPCResponse {
	answer := make(chan raft.RPCResponse, 1)
	answer <- raft.RPCResponse{Response: resp}
	go func() { _, _ = io.Copy(io.Discard, stream) }() // ends with the session
	return answer
}
