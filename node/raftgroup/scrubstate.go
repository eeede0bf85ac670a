package raftgroup

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// keyScrub names the replica's scrubRecord among the values in the Raft log.
const keyScrub = "cairn.scrub"

// scrubRecord is what a replica remembers of comparisons across restarts.
type scrubRecord struct {
	last       Comparison
	quarantine string             // why the rows must be replaced; empty if they need not
	sources    []placement.NodeID // whose rows were found good

	replaced    uint32 // how often the rows were replaced
	replacedAt  store.Time
	replacedWhy string
}

// groupScrub is a replica's state of comparison and repair.
type groupScrub struct {
	applying    sync.Mutex    // held by whoever changes the rows
	delivered   atomic.Uint64 // the last entry that Raft handed over; changed under applying
	checkpoint  atomic.Pointer[checkpoint]
	quarantined atomic.Bool
	readers     atomic.Int64 // open snapshots of the rows; see pinRows

	applyFailed    atomic.Bool   // on these rows, so only others can follow the log
	replacedIndex  atomic.Uint64 // of the rows that last replaced its own
	replacedTables atomic.Uint64 // no table up to this number has any of the rows now

	hashing   atomic.Bool // it reads its rows for a comparison
	comparing atomic.Bool
	fullSpeed atomic.Bool
	read      atomic.Uint64 // bytes that all replicas have read in this comparison

	storing sync.Mutex // held while record is written to the log

	mu          sync.Mutex
	record      scrubRecord
	unreadable  string // why it is quarantined, if the record does not say
	wanted      uint64 // a comparison at this index or later was requested
	wantedAt    time.Time
	since       time.Time // of the quarantine, or of the start if that is later
	replaceErr  error     // of the last attempt
	nextAttempt int
	exports     map[raft.ServerID]*export
}

// hostScrub is what the replicas of a host share for comparison and repair.
type hostScrub struct {
	requested   chan struct{} // signals RequestComparison; capacity 1
	quarantined chan struct{} // wakes replaceQuarantined; capacity 1
	swapping    sync.Mutex    // held while the rows of a range of groups are replaced
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// loadScrub reads the replica's record, before anything touches its rows.
func (g *Group) loadScrub() error {
	// A swap that began before this group was registered may cover its key range.
	g.h.scrub.swapping.Lock()
	defer g.h.scrub.swapping.Unlock()
	s := &g.scrub
	s.exports = map[raft.ServerID]*export{}
	s.since = time.Now()
	b, err := g.stab.Get([]byte(keyScrub))
	if err == nil && len(b) > 0 {
		err = decodeCoded(b, &s.record)
	}
	s.quarantined.Store(s.record.quarantine != "")
	return err
}

// updateScrub changes the replica's record, durably.
func (g *Group) updateScrub(change func(*scrubRecord)) error {
	s := &g.scrub
	s.storing.Lock()
	defer s.storing.Unlock()
	s.mu.Lock()
	r := s.record
	s.mu.Unlock()
	change(&r)
	if err := g.stab.Set([]byte(keyScrub), encodeCoded(&r)); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.quarantined.Load() {
		s.since, s.replaceErr = time.Now(), nil
	}
	if r.last.Index >= s.wanted {
		s.fullSpeed.Store(false)
	}
	if r.replaced != s.record.replaced {
		s.unreadable = ""
	}
	s.record = r
	s.quarantined.Store(s.whyLocked() != "")
	return nil
}

// whyLocked returns why the replica is quarantined, or "".
func (s *groupScrub) whyLocked() string { return cmp.Or(s.record.quarantine, s.unreadable) }

// RequestComparison notes that the rows as they are now should be compared. The
// caller of [Group.Compare] learns of it from [Host.ComparisonRequests]. A request that
// is made at every replica survives a change of leader.
func (g *Group) RequestComparison(fullSpeed bool) {
	s := &g.scrub
	committed := max(g.raft.CommitIndex(), g.fsm.pos.Load().index)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wanted = max(committed, s.record.last.Index) + 1
	s.wantedAt = time.Now()
	if fullSpeed {
		s.fullSpeed.Store(true)
	}
	signal(g.h.scrub.requested)
}

// ForwardRequest passes a request that no comparison has met yet to the leader. The leader may not
// know of it: a replica that is asked just after the leader's checkpoint wants a later one.
func (g *Group) ForwardRequest(ctx context.Context) error {
	st := g.ScrubStats()
	node, _ := g.Leader()
	leader, ok := memberOn(g.Members(), node)
	if st.Wanted == 0 || !ok || node == g.self.Node {
		return nil
	}
	return g.callMember(ctx, voteTimeout, leader, rpc.RaftForwardComparison, &hashRequest{st.Wanted, st.FullSpeed}, noFields{}, nil)
}

// adoptRequest takes over another replica's request, unless it is met or covered already.
func (g *Group) adoptRequest(q *hashRequest) {
	s := &g.scrub
	s.mu.Lock()
	defer s.mu.Unlock()
	if q.index <= max(s.wanted, s.record.last.Index) {
		return
	}
	s.wanted, s.wantedAt = q.index, time.Now()
	if q.fullSpeed {
		s.fullSpeed.Store(true)
	}
	signal(g.h.scrub.requested)
}

// PaceComparison slows a requested comparison to the usual rate.
func (g *Group) PaceComparison() { g.scrub.fullSpeed.Store(false) }

// ComparisonRequests signals, to one receiver, that [Group.RequestComparison] was called.
func (h *Host) ComparisonRequests() <-chan struct{} { return h.scrub.requested }

// ScrubStats describes comparisons and repairs as one replica knows them.
type ScrubStats struct {
	Last      Comparison    // the newest that it was told of
	Wanted    uint64        // a comparison at this index or later is requested; 0 if none is
	WantedFor time.Duration // since the request
	Comparing bool          // it leads a comparison
	FullSpeed bool
	Read      uint64 // bytes that all replicas have read in that comparison

	Quarantine string // why its rows are being replaced; empty if they are not
	ReplaceErr error  // why the last attempt failed
	Stuck      bool   // attempts have been failing for a while

	Replaced    uint32 // how often its rows were replaced
	ReplacedAt  store.Time
	ReplacedWhy string
}

// stuckAfter is how long a replacement may keep failing before that is worth reporting, in
// heartbeat timeouts.
const stuckAfter = 30

// ScrubStats returns the current state. It does not wait for I/O.
func (g *Group) ScrubStats() ScrubStats {
	s := &g.scrub
	s.mu.Lock()
	defer s.mu.Unlock()
	r := &s.record
	st := ScrubStats{
		Last: r.last, Comparing: s.comparing.Load(), FullSpeed: s.fullSpeed.Load(), Read: s.read.Load(),
		Quarantine: s.whyLocked(), Replaced: r.replaced, ReplacedAt: r.replacedAt, ReplacedWhy: r.replacedWhy,
	}
	if s.wanted > r.last.Index {
		st.Wanted, st.WantedFor = s.wanted, time.Since(s.wantedAt)
	}
	if st.Quarantine != "" && s.replaceErr != nil {
		st.ReplaceErr, st.Stuck = s.replaceErr, time.Since(s.since) > stuckAfter*g.h.opts.HeartbeatTimeout
	}
	return st
}
