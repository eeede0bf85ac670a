package raftgroup

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"math"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/store"
)

// Standing is where a replica's log ends. Replicas compare it when their group has no leader.
type Standing struct {
	Term                uint64 // the replica's current term
	LastIndex, LastTerm uint64
	// ReceivedIn says that the last entry came from another replica, in this term or an earlier
	// one. It is [notReceived] if this replica may have led the entry's term.
	ReceivedIn uint64
	Commit     uint64 // entries up to here are known to be committed
}

const notReceived = math.MaxUint64

// Compare orders two logs as a Raft election does. The greater one has every committed entry
// that the other has.
func (s Standing) Compare(other Standing) int {
	return cmp.Or(cmp.Compare(s.LastTerm, other.LastTerm), cmp.Compare(s.LastIndex, other.LastIndex))
}

// Standing returns the replica's standing. It covers every entry that the replica acknowledged
// before the call, so it fails on a replica that lost a part of its log.
func (g *Group) Standing() (Standing, error) {
	if g.muted.Load() {
		return Standing{}, g.unavailable(errMuted.Error())
	}
	if g.h.dead() || g.ctx.Err() != nil || g.trans.ctx.Err() != nil {
		return Standing{}, g.unavailable("the replica is stopped")
	}
	last, storedIn := g.logs.end()
	pos := g.fsm.pos.Load()
	s := Standing{LastIndex: pos.index, LastTerm: pos.term, ReceivedIn: storedIn, Commit: max(g.raft.CommitIndex(), pos.index, g.commits.saved)}
	if last > pos.index {
		var l raft.Log
		err := g.logs.GetLog(last, &l)
		if _, now := g.logs.end(); err != nil || now != storedIn {
			return Standing{}, g.unavailable("the log is being rewritten")
		}
		s.LastIndex, s.LastTerm = l.Index, l.Term
	}
	if s.LastTerm <= g.commits.led.Load() {
		s.ReceivedIn = notReceived
	}
	s.Term = g.stab.term.Load()
	return s, nil
}

// end returns the last index, and the term in which that entry was stored at the latest.
func (s *logStore) end() (last, storedIn uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last, s.storedIn
}

func (t *transport) serveStanding(context.Context, raft.ServerID, *decoder, *fabric.Message) (*fabric.Message, error) {
	s, err := t.g.Standing()
	if err != nil {
		return nil, err
	}
	var b []byte
	for _, v := range []uint64{s.Term, s.LastIndex, s.LastTerm, s.ReceivedIn, s.Commit} {
		b = binary.AppendUvarint(b, v)
	}
	return &fabric.Message{Head: b}, nil
}

// ask calls another replica of the group. The caller releases the reply.
func (g *Group) ask(ctx context.Context, id raft.ServerID, m *rpc.FrameMethod, args ...uint64) (*fabric.Message, error) {
	node, inc, err := parseServerID(string(id))
	if err != nil {
		return nil, err
	}
	head := envelope{group: g.id, target: inc, source: g.self.Incarnation}.encode()
	for _, v := range args {
		head = binary.AppendUvarint(head, v)
	}
	return g.h.call(ctx, node, m, &fabric.Message{Head: head})
}

func (g *Group) askStanding(ctx context.Context, id raft.ServerID, m *rpc.FrameMethod) (Standing, error) {
	reply, err := g.ask(ctx, id, m)
	if err != nil {
		return Standing{}, err
	}
	defer reply.Release()
	d := &decoder{b: reply.Head}
	s := Standing{Term: d.uvarint(), LastIndex: d.uvarint(), LastTerm: d.uvarint(), ReceivedIn: d.uvarint(), Commit: d.uvarint()}
	return s, malformed(d)
}

// survey returns the standings of those replicas that respond within half a heartbeat timeout.
func (g *Group) survey(ctx context.Context, ids []raft.ServerID) map[raft.ServerID]Standing {
	return g.surveyBy(ctx, rpc.RaftStanding, ids)
}

// surveyBy is [Group.survey] with any method that returns a standing.
func (g *Group) surveyBy(ctx context.Context, m *rpc.FrameMethod, ids []raft.ServerID) map[raft.ServerID]Standing {
	ctx, cancel := context.WithTimeout(ctx, g.h.opts.HeartbeatTimeout/2)
	defer cancel()
	type answer struct {
		id       raft.ServerID
		standing Standing
		err      error
	}
	answers := make(chan answer, len(ids))
	for _, id := range ids {
		go func() {
			s, err := g.askStanding(ctx, id, m)
			answers <- answer{id, s, err}
		}()
	}
	out := map[raft.ServerID]Standing{}
	for range ids {
		if a := <-answers; a.err == nil {
			out[a.id] = a.standing
		}
	}
	return out
}

// serveTail returns the entries after an index, as an append of the term of this log's last
// entry. The log is a prefix of the log of that term's leader, which could have sent the same.
func (t *transport) serveTail(_ context.Context, _ raft.ServerID, d *decoder, _ *fabric.Message) (*fabric.Message, error) {
	prev := d.uvarint()
	if err := malformed(d); err != nil {
		return nil, err
	}
	before, err := t.g.Standing()
	if err != nil {
		return nil, err
	}
	req := &raft.AppendEntriesRequest{Term: before.LastTerm, PrevLogEntry: prev}
	req.PrevLogTerm, err = t.g.termAt(prev)
	if err == nil {
		req.Entries, err = t.g.entries(prev, min(before.LastIndex, prev+maxEntries))
	}
	if after, afterErr := t.g.Standing(); err != nil || afterErr != nil || after.Compare(before) != 0 {
		return nil, t.g.unavailable("the log was truncated or has changed")
	}
	head, body := appendCall{req: trim(req)}.encode(nil)
	return &fabric.Message{Head: head, Body: body}, nil
}

// termAt returns the term of an entry that is in the log or is the last one applied.
func (g *Group) termAt(index uint64) (uint64, error) {
	if pos := g.fsm.pos.Load(); index == pos.index {
		return pos.term, nil
	}
	if index == 0 {
		return 0, nil
	}
	var l raft.Log
	err := g.logs.GetLog(index, &l)
	return l.Term, err
}

// entries returns the entries after prev, up to and including last.
func (g *Group) entries(prev, last uint64) (out []*raft.Log, err error) {
	for i := prev + 1; i <= last && err == nil; i++ {
		l := &raft.Log{}
		out, err = append(out, l), g.logs.GetLog(i, l)
	}
	return out, err
}

var errAppendRejected = errors.New("the replica rejected the append")

// copyTail makes this log equal to the more advanced log of another replica. Raft rejects the
// entries if this replica has entered a later term than theirs.
func (g *Group) copyTail(ctx context.Context, from raft.ServerID, own, theirs Standing) error {
	err := g.copyAfter(ctx, from, min(own.LastIndex, theirs.LastIndex), theirs.LastIndex)
	if errors.Is(err, errAppendRejected) { // the logs diverge; they agree on what is applied here
		err = g.copyAfter(ctx, from, g.fsm.pos.Load().index, theirs.LastIndex)
	}
	return err
}

func (g *Group) copyAfter(ctx context.Context, from raft.ServerID, prev, last uint64) error {
	for {
		reply, err := g.ask(ctx, from, rpc.RaftTail, prev)
		if err != nil {
			return err
		}
		c, err := decodeAppend(&decoder{b: reply.Head}, reply.Body)
		reply.Release()
		if err == nil {
			err = g.appendLocally(ctx, c.req)
		}
		if err != nil {
			return err
		}
		prev += uint64(len(c.req.Entries))
		if prev >= last || len(c.req.Entries) == 0 {
			return nil
		}
	}
}

// appendLocally hands Raft an append that names no leader, so the replica goes on granting votes.
func (g *Group) appendLocally(ctx context.Context, req *raft.AppendEntriesRequest) error {
	req.RPCHeader = header("")
	answer, err := g.trans.deliverAppend(ctx, req)
	if err != nil {
		return err
	}
	resp, err := g.trans.await(ctx, answer)
	if err == nil && !resp.(*raft.AppendEntriesResponse).Success {
		return store.Errorf(store.KindUnavailable, "append locally", "%w", errAppendRejected)
	}
	return err
}
