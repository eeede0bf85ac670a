package leader

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/placement"
)

// A silent leader is not replaced before the followers have missed it for a
// heartbeat timeout, 1 s; so long a try is left alone. Then the others are asked
// every askPause, each with patience of askTimeout.
const (
	doubtAfter = time.Second
	askPause   = 150 * time.Millisecond
	askTimeout = 500 * time.Millisecond
)

// A group has no quorum if no majority has responded to the polls of quorumTimeout. Polls that
// are more than pollMemory apart belong to different outages.
const (
	quorumTimeout = 2500 * time.Millisecond
	pollMemory    = 10 * time.Second
)

// Leads asks a node for its role in a group; see [raftgroup.AskRole].
type Leads func(ctx context.Context, node placement.NodeID, g raftgroup.GroupID) (raftgroup.Role, error)

// finding is the result of a poll.
type finding struct {
	leader  placement.NodeID   // 0: none
	readers []placement.NodeID // members that serve reads without a majority
	// responding is how many members have responded lately. lost says that they are too few.
	responding int
	lost       bool
}

// polls is the history of the polls of one group. Concurrent calls share them.
type polls struct {
	turn chan struct{} // held during a poll; guards the rest

	since, ended time.Time // the first poll without a leader began; the last poll ended
	heard        map[placement.NodeID]time.Time
	last         finding
}

// attempt runs one try at a replica. If it lasts, the group is polled. The try is cancelled if
// another member leads or the group has no quorum; its outcome is then unknown unless it ended
// by itself.
func (f *Finder) attempt(ctx context.Context, t Target, to placement.NodeID, wait time.Duration,
	try func(context.Context, placement.NodeID) error,
) (found finding, err error) {
	ctx, cancel := context.WithTimeout(ctx, tryTimeout+heldFor(ctx))
	defer cancel()
	asked := make(chan struct{})
	doubt := time.AfterFunc(wait, func() {
		defer close(asked)
		for ; ctx.Err() == nil; retry.Sleep(ctx, askPause) {
			if now := f.poll(ctx, t); now.leader != 0 && now.leader != to || now.leader == 0 && now.abandons(to) {
				found = now
				cancel()
			}
		}
	})
	err = try(ctx, to)
	if !doubt.Stop() {
		cancel()
		<-asked
	}
	return found, err
}

// abandons reports whether a try at a member is hopeless while the group has no leader.
func (x finding) abandons(member placement.NodeID) bool {
	return !slices.Contains(x.readers, member) && (x.lost || len(x.readers) > 0)
}

// inOutage reports whether the last poll of a group is recent and found no quorum.
func (f *Finder) inOutage(g raftgroup.GroupID) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	at, ok := f.lostAt[g]
	return ok && time.Since(at) < pollMemory
}

// poll asks all members for their roles, or returns a result that is at most askPause old.
func (f *Finder) poll(ctx context.Context, t Target) finding {
	f.mu.Lock()
	p := f.polls[t.Group]
	if p == nil {
		p = &polls{turn: make(chan struct{}, 1), heard: map[placement.NodeID]time.Time{}}
		f.polls[t.Group] = p
	}
	f.mu.Unlock()
	select {
	case p.turn <- struct{}{}:
		defer func() { <-p.turn }()
	case <-ctx.Done():
		return finding{}
	}
	if time.Since(p.ended) < askPause {
		return p.last
	}
	began := time.Now()
	roles := f.askAll(ctx, t)
	if ctx.Err() != nil {
		return finding{} // members that had no time to respond prove nothing
	}
	found := p.record(t, roles, began)
	f.mu.Lock()
	defer f.mu.Unlock()
	if delete(f.lostAt, t.Group); found.lost {
		f.lostAt[t.Group] = p.ended
	}
	return found
}

// record adds a poll to the history.
func (p *polls) record(t Target, roles map[placement.NodeID]raftgroup.Role, began time.Time) (found finding) {
	if p.last.leader != 0 || began.Sub(p.ended) > pollMemory {
		p.since = began
	}
	p.ended = time.Now()
	for _, m := range t.Members {
		role, responded := roles[m]
		if responded {
			p.heard[m] = p.ended
		}
		if p.ended.Sub(p.heard[m]) < quorumTimeout {
			found.responding++
		}
		switch role {
		case raftgroup.Leads:
			found.leader = m
		case raftgroup.Reads:
			found.readers = append(found.readers, m)
		}
	}
	found.lost = found.leader == 0 && 2*found.responding <= len(t.Members) && p.ended.Sub(p.since) >= quorumTimeout
	p.last = found
	return found
}

// askAll returns the roles of the members that respond in time. It stops at the first leader.
func (f *Finder) askAll(ctx context.Context, t Target) map[placement.NodeID]raftgroup.Role {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var mu sync.Mutex
	roles := map[placement.NodeID]raftgroup.Role{}
	parallel.Do(len(t.Members), t.Members, func(m placement.NodeID) {
		role, err := f.leads(ctx, m, t.Group)
		if err != nil {
			return
		}
		mu.Lock()
		defer mu.Unlock()
		if roles[m] = role; role == raftgroup.Leads {
			cancel()
		}
	})
	return roles
}
