package raftgroup

import (
	"context"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// serveBeat answers the beats of another host, without waiting for a disk.
func (h *Host) serveBeat(from fabric.Peer, d *decoder, e envelope) (*fabric.Message, error) {
	beats, err := decodeBeats(d)
	if err != nil {
		return nil, err
	}
	leader := serverID(from.Node, e.source)
	replies := make([]beatReply, len(beats))
	for i, b := range beats {
		g := h.Group(b.group)
		switch {
		case g == nil || !g.started.Load():
		case b.kind == beatConfirm:
			replies[i] = g.answerConfirm(b.term)
		case b.kind == beatHeart:
			replies[i] = g.trans.answerHeartbeat(leader, b.term)
		}
	}
	return &fabric.Message{Head: encodeBeatReplies(replies)}, nil
}

// answerConfirm tells a leader of term whether this replica knows a newer term.
// A replica that lost a part of its state must not answer: it may have voted for
// a newer leader and not know it.
func (g *Group) answerConfirm(term uint64) beatReply {
	if g.muted.Load() || g.trans.ctx.Err() != nil {
		return beatReply{}
	}
	r := beatReply{status: beatOK, term: g.raft.CurrentTerm()}
	if r.term > term {
		r.status = beatStale
	}
	return r
}

// call makes a call on behalf of this host, unless it was given up.
func (h *Host) call(ctx context.Context, to placement.NodeID, m *rpc.FrameMethod, req *fabric.Message) (*fabric.Message, error) {
	if h.dead() {
		return nil, errGivenUp
	}
	reply, err := m.Call(ctx, h.opts.Fabric, to, req)
	if err == nil && h.dead() {
		reply.Release()
		return nil, errGivenUp
	}
	return reply, err
}

// handler is the part of a call's handling behind the envelope.
type handler func(ctx context.Context, from fabric.Peer, d *decoder, e envelope, req *fabric.Message) (*fabric.Message, error)

// serve registers the host's methods.
func (h *Host) serve() {
	h.handle(rpc.RaftBeat, func(_ context.Context, from fabric.Peer, d *decoder, e envelope, _ *fabric.Message) (*fabric.Message, error) {
		return h.serveBeat(from, d, e)
	})
	h.handle(rpc.RaftAppend, toGroup(h, (*transport).serveAppend))
	h.handle(rpc.RaftVote, toGroup(h, (*transport).serveVote))
	h.handle(rpc.RaftTimeoutNow, toGroup(h, (*transport).serveTimeoutNow))
	h.handle(rpc.RaftPage, toGroup(h, (*transport).servePage))
	h.handle(rpc.RaftStanding, toGroup(h, (*transport).serveStanding))
	h.handle(rpc.RaftTail, toGroup(h, (*transport).serveTail))
	h.handle(rpc.RaftVacancy, toGroup(h, (*transport).serveVacancy))
	rpc.RaftLeads.Handle(h.opts.Fabric, h.serveLeads)
	h.startScrub()
}

// handle registers a method: the envelope is checked, and a host that was given
// up while the call ran does not answer it.
func (h *Host) handle(m *rpc.FrameMethod, fn handler) {
	m.Handle(h.opts.Fabric, func(ctx context.Context, from fabric.Peer, req *fabric.Message) (*fabric.Message, error) {
		if !h.enter() {
			return nil, store.Errorf(store.KindUnavailable, "raft call", "node %d is stopped", h.opts.Fabric.Self())
		}
		defer h.serveEnd.Done()
		d := &decoder{b: req.Head}
		e, err := decodeEnvelope(d)
		if err != nil {
			return nil, err
		}
		if e.target != h.opts.Incarnation {
			return nil, &store.Error{
				Op: "raft call", Kind: store.KindDenied, Resource: fmt.Sprintf("node %d", h.opts.Fabric.Self()),
				Err: fmt.Errorf("this is incarnation %s, not %s", h.opts.Incarnation, e.target),
			}
		}
		reply, err := fn(ctx, from, d, e, req)
		if h.dead() {
			return nil, store.Errorf(store.KindUnavailable, "raft call", "node %d is stopped", h.opts.Fabric.Self())
		}
		return reply, err
	})
}

// enter counts a call that is served or a snapshot that is taken, unless the host is closing.
func (h *Host) enter() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed || h.dead() {
		return false
	}
	h.serveEnd.Add(1)
	return true
}

// toGroup finds the group of a call.
func toGroup(h *Host, fn func(t *transport, ctx context.Context, from raft.ServerID, d *decoder, req *fabric.Message) (*fabric.Message, error)) handler {
	return func(ctx context.Context, from fabric.Peer, d *decoder, e envelope, req *fabric.Message) (*fabric.Message, error) {
		g := h.Group(e.group)
		if g == nil || !g.started.Load() {
			return nil, store.Errorf(store.KindNotFound, "raft call", "group %d does not run on node %d", e.group, h.opts.Fabric.Self())
		}
		return fn(g.trans, ctx, serverID(from.Node, e.source), d, req)
	}
}
