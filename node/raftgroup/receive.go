package raftgroup

import (
	"context"
	"io"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/store"
)

// header is what Raft wants to know of a caller.
func header(from raft.ServerID) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(from), Addr: []byte(from)}
}

// deliver hands an RPC to Raft's main loop; the answer arrives on the channel.
func (t *transport) deliver(ctx context.Context, cmd any, r io.Reader) (<-chan raft.RPCResponse, error) {
	answer := make(chan raft.RPCResponse, 1)
	select {
	case t.in <- raft.RPC{Command: cmd, Reader: r, RespChan: answer}:
		return answer, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-t.ctx.Done():
		return nil, t.stopped()
	}
}

// await waits for the answer to a delivered RPC.
func (t *transport) await(ctx context.Context, answer <-chan raft.RPCResponse) (any, error) {
	select {
	case a := <-answer:
		if t.ctx.Err() != nil {
			return nil, t.stopped() // the answer may rest on a write that was not made
		}
		if a.Error != nil {
			return nil, store.Errorf(store.KindUnavailable, "raft call", "%w", a.Error)
		}
		return a.Response, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-t.ctx.Done():
		return nil, t.stopped()
	}
}

func (t *transport) stopped() error {
	return store.Errorf(store.KindUnavailable, "raft call", "group %d is stopped here", t.g.id)
}

func (t *transport) serveAppend(ctx context.Context, from raft.ServerID, d *decoder, req *fabric.Message) (*fabric.Message, error) {
	c, err := decodeAppend(d, req.Body)
	if err != nil {
		return nil, err
	}
	if err := checkReceivedTerms(c.req); err != nil {
		return nil, err
	}
	c.req.RPCHeader, c.req.Leader = header(from), []byte(from)
	// hashicorp/raft commits up to the end of this replica's log. But an append vouches for the log
	// only up to its own end: what follows may be a deposed leader's uncommitted entries.
	c.req.LeaderCommitIndex = min(c.req.LeaderCommitIndex, c.req.PrevLogEntry+uint64(len(c.req.Entries)))
	var answer <-chan raft.RPCResponse
	err = t.order.inTurn(ctx, c.pipe, c.seq, func() (err error) {
		answer, err = t.deliverAppend(ctx, c.req)
		return err
	})
	if err != nil {
		return nil, err
	}
	resp, err := t.await(ctx, answer)
	if err != nil {
		return nil, err
	}
	r := resp.(*raft.AppendEntriesResponse)
	// A failed write is no mismatch. The leader would go back one entry each time, until it is
	// before the start of this log, where every append is rejected.
	if !r.Success && !r.NoRetryBackoff && r.Term == c.req.Term {
		return nil, store.Errorf(store.KindUnavailable, "raft call", "group %d could not store the entries", t.g.id)
	}
	if r.Success && t.g.muted.Load() {
		t.g.boundLoss(from, c.req.Term)
	}
	return &fabric.Message{Head: encodeAppendReply(r, t.g.condition())}, nil
}

func (t *transport) serveVote(ctx context.Context, from raft.ServerID, d *decoder, _ *fabric.Message) (*fabric.Message, error) {
	c, err := decodeVote(d)
	if err != nil {
		return nil, err
	}
	if t.g.muted.Load() {
		return nil, store.Errorf(store.KindUnavailable, "raft call", "%w", errMuted)
	}
	var cmd any = &raft.RequestVoteRequest{
		RPCHeader: header(from), Candidate: []byte(from), Term: c.term,
		LastLogIndex: c.lastIndex, LastLogTerm: c.lastTerm, LeadershipTransfer: c.transfer,
	}
	if c.pre {
		cmd = &raft.RequestPreVoteRequest{RPCHeader: header(from), Term: c.term, LastLogIndex: c.lastIndex, LastLogTerm: c.lastTerm}
	}
	answer, err := t.deliver(ctx, cmd, nil)
	if err != nil {
		return nil, err
	}
	resp, err := t.await(ctx, answer)
	switch r := resp.(type) {
	case *raft.RequestVoteResponse:
		return &fabric.Message{Head: encodeVoteReply(r.Term, r.Granted)}, nil
	case *raft.RequestPreVoteResponse:
		return &fabric.Message{Head: encodeVoteReply(r.Term, r.Granted)}, nil
	}
	return nil, err
}

func (t *transport) serveTimeoutNow(ctx context.Context, from raft.ServerID, _ *decoder, _ *fabric.Message) (*fabric.Message, error) {
	if t.g.muted.Load() {
		return nil, store.Errorf(store.KindUnavailable, "raft call", "%w", errMuted)
	}
	if t.g.scrub.quarantined.Load() {
		return nil, store.Errorf(store.KindUnavailable, "raft call", "%w", errQuarantined)
	}
	// The request has no term, and Raft obeys it in any role. This rejects one that was delayed.
	if _, leader := t.g.raft.LeaderWithID(); leader != "" && leader != from || !hasVoter(t.g.configuration(), t.g.self) {
		return nil, store.Errorf(store.KindUnavailable, "raft call", "this replica has no vote, or has another leader than %s", from)
	}
	answer, err := t.deliver(ctx, &raft.TimeoutNowRequest{RPCHeader: header(from)}, nil)
	if err != nil {
		return nil, err
	}
	if _, err := t.await(ctx, answer); err != nil {
		return nil, err
	}
	return &fabric.Message{}, nil
}
