package raftgroup

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/store"
)

// reads shares the confirmation of leadership between the reads that arrived
// while the one before was under way. Each round takes one snapshot of the rows
// first and asks the voters then; the order is what makes the answer fresh.
type reads struct {
	witness raft.ServerID // that all these reads came with, if any

	mu   sync.Mutex
	next *readRound // gathers; nil if no read waits
	busy bool       // a round is under way

	confirmed []*lane   // the voters that confirmed the last round; owned by the round
	askedAll  time.Time // see askAllEvery; owned by the round
}

// readRound is one snapshot and one confirmation.
type readRound struct {
	done chan struct{} // closed when snap or err is set
	snap *pebble.Snapshot
	gaps gapView // of snap
	of   *Group  // whose rows are pinned while snap is open
	err  error
	refs atomic.Int32 // readers that may use snap, and the round itself
}

func (r *readRound) release() {
	if r.refs.Add(-1) == 0 && r.snap != nil {
		_ = r.snap.Close() // a snapshot holds no file of its own
		r.of.unpinRows()
		r.of.h.serveEnd.Done()
	}
}

// open takes the round's snapshot, unless the replica is quarantined or the host is closing.
// The host waits for its release, because Pebble panics if it is closed under a reader.
func (r *readRound) open(g *Group) error {
	if err := g.pinRows(); err != nil {
		return err
	}
	if !g.h.enter() {
		g.unpinRows()
		return g.unavailable("the replica is stopped")
	}
	r.snap, r.gaps = g.fsm.gaps.snapshot(g.h.db)
	r.of = g
	return nil
}

// Snapshot is a consistent view of a group's rows. Values it returns are valid
// until Close, which must be called once, after its iterators were closed.
type Snapshot struct {
	groupRows
	round *readRound

	undecided *rehearsal // of the entries that the rows lack; only [Group.Read] sets it
	// Leaderless says that a read quorum vouches for the snapshot, not a leader.
	Leaderless bool

	mu   sync.Mutex
	done []func() error
}

var _ Rows = (*Snapshot)(nil)

// Get implements [Rows].
func (s *Snapshot) Get(key []byte) (value []byte, ok bool, err error) {
	v, done, err := s.get(key)
	if done == nil {
		return nil, false, err
	}
	s.mu.Lock()
	s.done = append(s.done, done)
	s.mu.Unlock()
	return v, true, nil
}

// Iter implements [Rows].
func (s *Snapshot) Iter(lower, upper []byte) (*Iterator, error) {
	it, err := s.iter(lower, upper)
	if err == nil {
		it.purger = s.round.of.h
	}
	return it, err
}

// Close gives the snapshot back.
func (s *Snapshot) Close() {
	for _, done := range s.done {
		_ = done() // closing a value that was read has nothing left to fail
	}
	s.done = nil
	s.round.release()
}

// ReadIndex returns a snapshot that holds every command whose Propose, on any
// node, returned before ReadIndex was called. Errors: [store.KindMoved], if this
// replica does not lead; [store.KindUnavailable], if too few voters answer;
// [store.KindTimeout] and [store.KindCanceled] by ctx.
func (g *Group) ReadIndex(ctx context.Context) (*Snapshot, error) {
	if err := g.awaitReady(ctx); err != nil {
		return nil, err
	}
	return g.readIn(ctx, &g.reads)
}

// readIn waits for the next round of rs.
func (g *Group) readIn(ctx context.Context, rs *reads) (*Snapshot, error) {
	r := g.joinRead(rs)
	select {
	case <-r.done:
	case <-ctx.Done():
		r.release()
		return nil, g.readEnded(ctx.Err())
	}
	if r.err != nil {
		r.release()
		return nil, r.err
	}
	return &Snapshot{groupRows: groupRows{r: r.snap, id: g.id, gaps: r.gaps}, round: r}, nil
}

// ReadLocal returns the rows of this replica as they are: consistent, but
// perhaps older than what others already read.
func (g *Group) ReadLocal() (*Snapshot, error) {
	if err := g.usable(); err != nil {
		return nil, err
	}
	r := &readRound{}
	if err := r.open(g); err != nil {
		return nil, err
	}
	r.refs.Store(1)
	return &Snapshot{groupRows: groupRows{r: r.snap, id: g.id, gaps: r.gaps}, round: r}, nil
}

func (g *Group) readEnded(err error) error {
	return &store.Error{Op: "read", Kind: store.KindOf(err), Resource: fmt.Sprintf("group %d", g.id), Err: err}
}

// awaitReady waits, on a new leader, until it has applied what came before it.
func (g *Group) awaitReady(ctx context.Context) error {
	for {
		changed := g.lead.wait()
		if err := g.usable(); err != nil {
			return err
		}
		if g.lead.ready.Load() != 0 {
			return nil
		}
		if g.raft.State() != raft.Leader {
			return g.notLeader()
		}
		poll := time.NewTimer(g.h.opts.HeartbeatTimeout / 4)
		select {
		case <-changed:
		case <-poll.C: // Raft may have stepped down before it was ready
		case <-ctx.Done():
			poll.Stop()
			return g.readEnded(ctx.Err())
		}
		poll.Stop()
	}
}

// joinRead adds a read to the round that has not begun yet.
func (g *Group) joinRead(rs *reads) *readRound {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	r := rs.next
	if r == nil {
		r = &readRound{done: make(chan struct{})}
		r.refs.Store(1)
		rs.next = r
	}
	r.refs.Add(1)
	if !rs.busy && !g.tasks.run(func() { g.readRounds(rs) }) {
		rs.next = nil
		r.err = g.unavailable("the replica is stopped")
		close(r.done)
		return r
	}
	rs.busy = true
	return r
}

// readRounds runs rounds while reads wait.
func (g *Group) readRounds(rs *reads) {
	for {
		rs.mu.Lock()
		r := rs.next
		rs.next = nil
		if r == nil {
			rs.busy = false
			rs.mu.Unlock()
			return
		}
		rs.mu.Unlock()
		r.err = g.runRound(rs, r)
		close(r.done)
		r.release()
	}
}

// runRound takes the snapshot and has the leadership confirmed that it was taken
// under.
func (g *Group) runRound(rs *reads, r *readRound) error {
	term := g.lead.ready.Load()
	if term == 0 {
		return g.notLeader()
	}
	if err := r.open(g); err != nil {
		return err
	}
	if err := g.confirm(rs, term); err != nil {
		return err
	}
	// Had this replica lost the leadership and won it again, the snapshot could
	// lack what another leader committed in between.
	if g.lead.ready.Load() != term || g.raft.CurrentTerm() != term {
		return g.notLeader()
	}
	return g.usable()
}
