package raftgroup

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Finding is what a comparison found of one replica.
type Finding uint8

// The findings. They are stored and sent by number.
const (
	NotCompared Finding = iota // it was down or behind
	Equal                      // its hash is the majority's, or no other hash was seen
	Differs                    // its hash is not the majority's, and it could not be told
	Disputed                   // hashes differ and none has a majority
	Unreadable                 // it cannot read its rows, and was not quarantined
	Quarantined                // it differed or was unreadable, and replaces its rows
)

// Unresolved reports whether the replica may have wrong rows and is still in service.
func (f Finding) Unresolved() bool { return f == Differs || f == Disputed || f == Unreadable }

// Compared is one replica in a comparison.
type Compared struct {
	Node    placement.NodeID
	Finding Finding
	Why     string // empty for Equal
}

// Comparison is the outcome of hashing the rows of all replicas at one log index.
type Comparison struct {
	Index     uint64 // of the checkpoint entry; 0 if there was no comparison yet
	At        store.Time
	Completed store.Time // of the newest comparison that left out no replica
	Replicas  []Compared
}

// Clean reports whether all replicas were found equal.
func (c *Comparison) Clean() bool {
	return !slices.ContainsFunc(c.Replicas, func(r Compared) bool { return r.Finding != Equal })
}

// Compare has all replicas hash their rows at one log index, and quarantines those that
// differ from the majority or cannot read their rows; they then replace their rows by
// themselves. Every replica that answers stores the outcome. Only the leader can begin a
// comparison ([store.KindMoved]), and only one at a time may run.
func (g *Group) Compare(ctx context.Context) (Comparison, error) {
	g.scrub.comparing.Store(true)
	defer g.scrub.comparing.Store(false)
	g.scrub.read.Store(0)
	index, err := g.logCheckpoint(ctx)
	if err != nil {
		return Comparison{}, err
	}
	members := g.Members()
	hashes := make([]hashReply, len(members))
	eachMember(members, func(i int, m Member) { hashes[i] = g.awaitHash(ctx, m, index) })
	if err := ctx.Err(); err != nil {
		return Comparison{}, g.readEnded(err)
	}
	c, decided := judgeHashes(members, hashes)
	c.Index, c.At = index, store.TimeOf(g.h.opts.Clock())
	c.carryOver(g.ScrubStats().Last)
	if decided {
		g.quarantineOutliers(ctx, members, hashes, &c)
	}
	eachMember(members, func(_ int, m Member) {
		if m.Node != g.self.Node {
			_ = g.sendVerdict(ctx, m, verdict{Comparison: c}) // readers take the newest copy of any replica
		}
	})
	return c, g.accept(&verdict{Comparison: c})
}

func eachMember(members []Member, fn func(int, Member)) {
	var wg sync.WaitGroup
	for i, m := range members {
		wg.Go(func() { fn(i, m) })
	}
	wg.Wait()
}

// logCheckpoint commits a checkpoint entry, also on a full disk, and returns its index.
func (g *Group) logCheckpoint(ctx context.Context) (uint64, error) {
	var entry raft.ApplyFuture
	err := g.change(ctx, func(d time.Duration) raft.Future {
		entry = g.raft.Apply(checkpointEntry, d)
		return entry
	})
	if err != nil {
		return 0, err
	}
	// The barrier carries the commit index to the followers of an idle group. If it
	// fails, they hear of it a heartbeat timeout later.
	_ = g.change(ctx, func(d time.Duration) raft.Future { return g.raft.Barrier(d) })
	return entry.Index(), nil
}

// How long a replica is waited for, in heartbeat timeouts.
const (
	unreachableAfter = 2 // if it does not answer
	stalledAfter     = 5 // if it is behind and applies nothing
)

// awaitHash polls a replica until it has its hash, or never will.
func (g *Group) awaitHash(ctx context.Context, m Member, index uint64) hashReply {
	beat := g.h.opts.HeartbeatTimeout
	var applied, read uint64
	moved := time.Now()
	backoff := retry.Exponential(beat/100, beat/2)
	for {
		var r hashReply
		err := g.callMember(ctx, stalledAfter*beat, m, rpc.RaftHash, &hashRequest{index, g.scrub.fullSpeed.Load()}, &r, nil)
		switch {
		case err != nil && time.Since(moved) > unreachableAfter*beat:
			return hashReply{state: hashMissed, why: shorten("it does not answer: " + err.Error())}
		case err != nil:
		case r.state == hashBehind && r.progress > applied:
			applied, moved = r.progress, time.Now()
		case r.state == hashBehind && time.Since(moved) > stalledAfter*beat:
			return r
		case r.state != hashBehind:
			g.scrub.read.Add(max(r.progress, read) - read)
			if r.state != hashRunning {
				return r
			}
			read, moved = r.progress, time.Now()
			backoff.Reset()
		}
		if backoff.Wait(ctx) != nil {
			return hashReply{state: hashMissed}
		}
	}
}

// judgeHashes finds the hash that more than half of the voters share. Voters that are known
// to have no usable rows do not count; those that did not answer do, since they might
// side with either hash. decided reports whether there is such a hash.
func judgeHashes(members []Member, hashes []hashReply) (c Comparison, decided bool) {
	votes, voters := map[string]int{}, 0
	for i, h := range hashes {
		if h.state == hashDone {
			votes[h.sum] += 0 // a learner's hash is seen, but has no vote
		}
		if !members[i].Voter || h.state == hashUnreadable || h.state == hashQuarantined {
			continue
		}
		voters++
		if h.state == hashDone {
			votes[h.sum]++
		}
	}
	var winner string
	for sum, n := range votes {
		if 2*n > voters {
			winner, decided = sum, true
		}
	}
	for i, h := range hashes {
		r := Compared{Node: members[i].Node, Why: h.why}
		switch {
		case h.state == hashQuarantined:
			r.Finding = Quarantined
		case h.state == hashUnreadable:
			r.Finding, r.Why = Unreadable, shorten("it cannot read its rows: "+h.why)
		case h.state != hashDone:
		case h.sum == winner || len(votes) == 1:
			r.Finding = Equal
		case decided:
			r.Finding, r.Why = Differs, fmt.Sprintf("its rows hash to %.4x, those of the majority to %.4x", h.sum, winner)
		default:
			r.Finding, r.Why = Disputed, fmt.Sprintf("its rows hash to %.4x, and no hash has a majority", h.sum)
		}
		c.Replicas = append(c.Replicas, r)
	}
	return c, decided
}

// carryOver keeps the unresolved findings of the previous comparison about replicas that
// this one left out, and the time of the last complete one.
func (c *Comparison) carryOver(previous Comparison) {
	c.Completed = c.At
	for i, r := range c.Replicas {
		if r.Finding != NotCompared {
			continue
		}
		c.Completed = previous.Completed
		for _, old := range previous.Replicas {
			if old.Node == r.Node && old.Finding.Unresolved() {
				c.Replicas[i] = old
			}
		}
	}
}

// quarantineOutliers tells the replicas that were outvoted or unreadable in this comparison
// to replace their rows, and notes in c which of them have confirmed it.
func (g *Group) quarantineOutliers(ctx context.Context, members []Member, hashes []hashReply, c *Comparison) {
	told := *c
	told.Replicas = slices.Clone(c.Replicas)
	eachMember(members, func(i int, m Member) {
		r := &c.Replicas[i]
		outlier := r.Finding == Differs && hashes[i].state == hashDone || hashes[i].state == hashUnreadable
		if outlier && g.sendVerdict(ctx, m, verdict{told, r.Why}) == nil {
			r.Finding = Quarantined
		}
	})
}

func (g *Group) sendVerdict(ctx context.Context, m Member, v verdict) error {
	return g.callMember(ctx, g.h.opts.WriteTimeout+g.h.opts.HeartbeatTimeout, m, rpc.RaftVerdict, &v, noFields{}, nil)
}

// accept stores the outcome of a comparison, and quarantines the replica if it says so.
func (g *Group) accept(v *verdict) error {
	if v.replace != "" && g.scrub.replacedIndex.Load() < v.Index { // or the compared rows are gone already
		var sources []placement.NodeID
		for _, r := range v.Replicas {
			if r.Finding == Equal {
				sources = append(sources, r.Node)
			}
		}
		if err := g.quarantine(v.replace, sources); err != nil {
			return err
		}
	}
	return g.updateScrub(func(r *scrubRecord) {
		if v.Index >= r.last.Index {
			r.last = v.Comparison
		}
	})
}

// AllAnswer reports whether this replica leads and has heard from all others lately.
func (g *Group) AllAnswer() bool {
	return g.IsLeader() && !slices.ContainsFunc(g.Members(), func(m Member) bool {
		heard := g.trans.progress.get(m.serverID(), g.raft.LastIndex()).heard
		return m.Node != g.self.Node && time.Since(heard) > 3*g.h.opts.HeartbeatTimeout
	})
}
