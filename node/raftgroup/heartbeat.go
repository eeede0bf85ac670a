package raftgroup

import (
	"errors"

	"github.com/hashicorp/raft"
)

// hashicorp/raft offers transports a handler that processes heartbeats beside its main loop. That
// handler checks and stores the term without a lock, so it can lower the term after a vote, or
// raise it under a leader that is creating an entry. It is never called here: only the main loop
// changes a replica's term and role.
//
// The reply does not wait for the main loop, which a slow disk can hold up. It tells the leader
// only that this replica is running and knew no later term. Commits and reads do not rely on it.

var errLaterTerm = errors.New("the replica is in a later term")

// SetHeartbeatHandler implements raft.Transport, and discards the handler.
func (t *transport) SetHeartbeatHandler(func(raft.RPC)) {}

// sendHeartbeat sends a heartbeat together with those of the other groups.
func (t *transport) sendHeartbeat(id raft.ServerID, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if t.g.silenced() {
		return errGaveWay
	}
	lanes, err := t.h.peers.to(id)
	if err != nil {
		return err
	}
	done := make(chan laneResult, 1)
	lanes.hearts.submit(beat{kind: beatHeart, group: t.g.id, term: req.Term}, done)
	select {
	case r := <-done:
		if r.err == nil && r.status == beatStale {
			return errLaterTerm // Raft would renew its lease with any reply
		}
		resp.Term, resp.LastLog, resp.Success = r.term, r.lastLog, r.status == beatOK
		return r.err
	case <-t.ctx.Done():
		return t.ctx.Err()
	}
}

// answerHeartbeat passes a heartbeat on to the main loop and replies without waiting.
func (t *transport) answerHeartbeat(leader raft.ServerID, term uint64) beatReply {
	if t.ctx.Err() != nil || t.g.raft.State() == raft.Shutdown {
		return beatReply{}
	}
	reply := beatReply{status: beatOK, term: term, lastLog: t.g.raft.LastIndex()}
	if own := t.g.stab.term.Load(); own > term {
		reply.status, reply.term = beatStale, own
		return reply
	}
	t.queueHeartbeat(&raft.AppendEntriesRequest{RPCHeader: header(leader), Term: term})
	return reply
}

// queueHeartbeat hands a heartbeat to the main loop. While the loop is busy one heartbeat waits
// for it, and the others are dropped.
func (t *transport) queueHeartbeat(req *raft.AppendEntriesRequest) {
	select {
	case t.in <- raft.RPC{Command: req, RespChan: make(chan raft.RPCResponse, 1)}:
		return
	default:
	}
	if t.heartbeatWaits.Swap(true) {
		return
	}
	t.h.tasks.run(func() {
		defer t.heartbeatWaits.Store(false)
		_, _ = t.deliver(t.ctx, req, nil) // fails only when the replica stops
	})
}
