package raftgroup

import (
	"cmp"
	"context"
	"encoding/binary"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/internal/retry"
)

// How half of the voters find out which entries are committed. A half with the former leader has
// that replica's commit index. A half without it commits its whole log, since the leader's disk is
// the one that it lacks for a majority. docs/internals/quorum.md has the proof.

// commits is what a replica contributes to that.
type commits struct {
	led   atomic.Uint64 // it has created no entry of a later term
	saved uint64        // the commit index that it found on its disk when it started

	seen   uint64        // the applied index at the last check; owned by watchOutages
	synced atomic.Uint64 // the commit index on its disk
	saving atomic.Bool
}

// loadCommits reads what the replica knew before it was restarted.
func (g *Group) loadCommits() error {
	term, candidate, err := g.stab.vote()
	if err != nil {
		return err
	}
	// A leader has voted for itself. In a later term, the candidate may belong to a vote that a
	// crash interrupted: see [stableStore.setVote].
	if term > 0 && term == g.stab.term.Load() && candidate != string(g.self.serverID()) {
		term--
	}
	g.commits.led.Store(term)

	d := decoder{b: g.h.rlog.Value(uint32(g.id), keyCommitted)}
	index, indexTerm := d.u64(), d.u64()
	stored, err := g.termAt(index)
	if !d.bad && err == nil && stored == indexTerm { // otherwise the log was truncated or replaced
		g.commits.saved = index
	}
	return nil
}

func encodeCommit(index, term uint64) []byte {
	return binary.BigEndian.AppendUint64(encodeUint64(index), term)
}

// noteStoring is called before the replica stores entries. Its commit index goes to the disk in the
// same write, because the rows are flushed too rarely to tell it after a crash.
func (g *Group) noteStoring(first *raft.Log) {
	if createdHere(first) {
		g.commits.led.Store(first.Term)
	}
	pos := g.fsm.pos.Load()
	g.h.rlog.SetLazily(uint32(g.id), keyCommitted, encodeCommit(pos.index, pos.term))
}

// saveCommitIfIdle saves the commit index of a leader that has no next entry to take it along.
func (g *Group) saveCommitIfIdle() {
	c := &g.commits
	applied := g.fsm.pos.Load().index
	idle := applied == c.seen
	c.seen = applied
	if !idle || applied <= c.synced.Load() || !g.IsLeader() || g.readQuorum() == 0 || c.saving.Swap(true) {
		return
	}
	g.tasks.run(func() {
		defer c.saving.Store(false)
		_ = g.saveCommit(applied) // tried again at the next check
	})
}

// saveCommit makes a commit index durable, unless it is already.
func (g *Group) saveCommit(index uint64) error {
	if index <= g.commits.synced.Load() {
		return nil
	}
	term, err := g.termAt(index)
	if err != nil {
		return err
	}
	err = g.h.logged(g.h.rlog.Set(uint32(g.id), keyCommitted, encodeCommit(index, term)))
	if err == nil {
		g.commits.synced.Store(index)
	}
	return err
}

// advanceCommit applies what a read quorum knows to be committed. own is its most advanced log.
func (g *Group) advanceCommit(ctx context.Context, own Standing, others map[raft.ServerID]Standing) error {
	commit, term := judgeTail(own, others)
	err := g.saveCommit(commit)
	if err != nil {
		return err
	}
	if commit > max(g.raft.CommitIndex(), g.fsm.pos.Load().index) || term > own.Term {
		err := g.appendLocally(ctx, &raft.AppendEntriesRequest{
			Term: term, PrevLogEntry: own.LastIndex, PrevLogTerm: own.LastTerm, LeaderCommitIndex: commit,
		})
		if err != nil {
			return err
		}
	}
	last, err := g.lastCommand(commit)
	for err == nil && g.fsm.pos.Load().index < last {
		err = cmp.Or(g.usable(), retry.Sleep(ctx, 5*time.Millisecond))
	}
	return err
}

// judgeTail returns the index up to which the most advanced log of a read quorum is committed, and
// the term that its replica must be in.
//
// The whole log is committed if all members have received its last entry, of term T, in term T or
// T+1: with the leader of T they are a majority, and no later leader can lack the entry. That leader
// may still be serving reads without the entry, so the members first leave its term.
func judgeTail(best Standing, others map[raft.ServerID]Standing) (commit, term uint64) {
	commit = best.Commit
	onMajority := best.ReceivedIn <= best.LastTerm+1
	deposed := best.Term > best.LastTerm
	for _, s := range others {
		commit = max(commit, s.Commit)
		onMajority = onMajority && s.Compare(best) == 0 && s.ReceivedIn <= best.LastTerm+1
		deposed = deposed && s.Term > best.LastTerm
	}
	switch {
	case commit >= best.LastIndex, onMajority && deposed:
		return best.LastIndex, best.Term
	case onMajority:
		return commit, max(best.Term, best.LastTerm+1)
	}
	return commit, best.Term
}
