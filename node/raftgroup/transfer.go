package raftgroup

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Leadership transfers. The leader stops creating entries, waits until its successor has them
// all, and tells it to start an election. The election is Raft's, so a transfer cannot harm safety.
//
// The transfer of hashicorp/raft is not used. A second attempt at a follower that does not
// respond blocks without a timeout, and the replica then rejects every write, also in later terms.

// transferPoll is how often a transfer checks its progress.
const transferPoll = time.Millisecond

var errTransferTimeout = errors.New("the leadership transfer timed out")

// transferGate keeps new entries from Raft during a transfer.
type transferGate struct {
	closed  atomic.Bool
	passing atomic.Int32 // callers that are handing an entry to Raft
}

// submit calls fn, which hands an entry to Raft, unless the leadership is being transferred.
// It waits for the entry's outcome.
func (g *Group) submit(fn func() raft.Future) error {
	g.transfer.passing.Add(1)
	if g.transfer.closed.Load() {
		g.transfer.passing.Add(-1)
		return raft.ErrLeadershipTransferInProgress
	}
	defer g.fitness.commits.end(g.fitness.commits.begin())
	future := fn()
	g.transfer.passing.Add(-1)
	return g.awaitEntry(future)
}

// TransferLeadership hands the leadership to the voter on a node, or, with node 0, to the most
// advanced one. A voter that is full or stalled is passed over if another is neither. It returns nil
// when this replica no longer leads. Writes are rejected for at most two heartbeat timeouts.
func (g *Group) TransferLeadership(ctx context.Context, to placement.NodeID) error {
	if err := g.usable(); err != nil {
		return err
	}
	members := g.Members()
	if m, ok := memberOn(members, to); to == 0 || ok && (g.isFull(m) || g.reportsStall(m)) {
		if successors := g.successorsWithRoom(); len(successors) > 0 {
			to = successors[0].Node
		}
	}
	if to == 0 {
		to = g.mostAdvancedVoter(members)
	}
	m, ok := memberOn(members, to)
	if !ok || !m.Voter || to == g.self.Node {
		return store.Errorf(store.KindNotFound, "transfer leadership", "node %d is not another voter of group %d", to, g.id)
	}
	return g.transferTo(ctx, m.serverID())
}

// successors returns the other voters that respond and are neither muted nor stalled. Those that
// are full or reluctant come last; among equals, the longest log comes first.
func (g *Group) successors() []Member {
	var preferred, others []Member
	matched := map[placement.NodeID]uint64{}
	for _, m := range g.Members() {
		p := g.trans.progress.get(m.serverID(), g.raft.LastIndex())
		matched[m.Node] = p.matched
		switch {
		case !m.Voter || !g.responds(m) || p.muted || p.stalled || p.matched == 0:
		case p.full || p.reluctant:
			others = append(others, m)
		default:
			preferred = append(preferred, m)
		}
	}
	longestFirst := func(a, b Member) int { return cmp.Compare(matched[b.Node], matched[a.Node]) }
	slices.SortStableFunc(preferred, longestFirst)
	slices.SortStableFunc(others, longestFirst)
	return append(preferred, others...)
}

// yield transfers the leadership in the background, if and while that is due. It tries each
// successor once, because one that looks fit can refuse, and logs the message for each attempt.
func (g *Group) yield(due func() bool, successors func() []Member, message string) {
	next := func(tried []Member) []Member {
		if g.raft.State() != raft.Leader || !due() || g.usable() != nil {
			return nil
		}
		return slices.DeleteFunc(successors(), func(m Member) bool { return slices.Contains(tried, m) })
	}
	if len(next(nil)) == 0 || g.yielding.Swap(true) {
		return
	}
	g.tasks.run(func() {
		defer g.yielding.Store(false)
		var tried []Member
		for left := next(tried); len(left) > 0; left = next(tried) {
			to := left[0]
			tried = append(tried, to)
			err := g.transferTo(g.ctx, to.serverID())
			g.log.Warn(message, "to", to.Node, "err", err)
			// Raft takes no command during a transfer: between two, deletes get their turn.
			retry.Sleep(g.ctx, g.h.opts.HeartbeatTimeout)
		}
	})
}

// mostAdvancedVoter returns the other voter with the longest known log, or 0 if there is none.
func (g *Group) mostAdvancedVoter(members []Member) (node placement.NodeID) {
	var longest uint64
	for _, m := range members {
		if !m.Voter || m.Node == g.self.Node {
			continue
		}
		if matched := g.trans.progress.matched(m.serverID()); node == 0 || matched > longest {
			node, longest = m.Node, matched
		}
	}
	return node
}

// transferTo runs a transfer and waits for it. The transfer goes on if ctx ends.
func (g *Group) transferTo(ctx context.Context, id raft.ServerID) error {
	term := g.raft.CurrentTerm()
	if !g.leadsIn(term) {
		return g.notLeader()
	}
	if g.transfer.closed.Swap(true) {
		return g.proposeError(raft.ErrLeadershipTransferInProgress)
	}
	done := make(chan error, 1)
	started := g.tasks.run(func() {
		err := g.runTransfer(id, term)
		g.transfer.closed.Store(false)
		done <- err
	})
	if !started {
		return g.unavailable("the replica is stopped")
	}
	select {
	case err := <-done:
		if err == nil || !g.leadsIn(term) {
			return nil
		}
		return &store.Error{Op: "transfer leadership", Kind: store.KindTimeout, Resource: string(id), Err: err}
	case <-ctx.Done():
		return g.readEnded(ctx.Err())
	}
}

// runTransfer takes the steps of a transfer, while the gate is closed.
func (g *Group) runTransfer(id raft.ServerID, term uint64) error {
	g.trans.spares.resume()
	if err := g.awaitCatchUp(id, term); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(g.ctx, g.h.opts.HeartbeatTimeout)
	defer cancel()
	if err := g.trans.TimeoutNow(id, raft.ServerAddress(id), nil, nil); err != nil {
		return err
	}
	// Only the loss of the leadership ends this early.
	return g.pollWhileLeading(ctx, term, func() bool { return false })
}

// awaitCatchUp waits until a follower has every entry that has passed the gate.
func (g *Group) awaitCatchUp(id raft.ServerID, term uint64) error {
	ctx, cancel := context.WithTimeout(g.ctx, g.h.opts.HeartbeatTimeout)
	defer cancel()
	if err := g.pollWhileLeading(ctx, term, func() bool { return g.transfer.passing.Load() == 0 }); err != nil {
		return err
	}
	// The main loop rejects an append of term 0, but only after it has stored those entries.
	if err := g.appendLocally(ctx, &raft.AppendEntriesRequest{}); !errors.Is(err, errAppendRejected) {
		return errTransferTimeout
	}
	return g.pollWhileLeading(ctx, term, func() bool {
		last := g.raft.LastIndex()
		p := g.trans.progress.get(id, last)
		return p.term == term && p.matched >= last
	})
}

// pollWhileLeading waits for a condition. It fails when the leadership of term or ctx ends.
func (g *Group) pollWhileLeading(ctx context.Context, term uint64, reached func() bool) error {
	for g.leadsIn(term) {
		if reached() {
			return nil
		}
		if retry.Sleep(ctx, transferPoll) != nil {
			return errTransferTimeout
		}
	}
	return raft.ErrNotLeader
}
