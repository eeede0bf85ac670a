package scrub

import (
	"context"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// firstComparison is how long a node runs before it compares a group that never was.
	firstComparison = 10 * time.Minute
	// A comparison that was not clean is repeated after retryAfter, then after twice as
	// long each time, up to maxRetry.
	maxRetry = time.Hour
	// How often the schedule is looked at, and how often while a request waits for a leader.
	idlePoll    = time.Minute
	requestPoll = 500 * time.Millisecond
)

// metadataScrub compares the replicas of the groups that this node leads, one group at a
// time. The schedule follows from the last comparison, which every replica stores, so it
// survives restarts and changes of leader. All fields are owned by run.
type metadataScrub struct {
	cfg     Config
	started time.Time
	retries map[raftgroup.GroupID]repetition
}

// repetition schedules the next comparison of a group whose last one was not clean.
type repetition struct {
	delay   time.Duration
	backoff retry.Backoff
}

func newMetadataScrub(cfg Config) *metadataScrub {
	return &metadataScrub{cfg: cfg, started: time.Now(), retries: map[raftgroup.GroupID]repetition{}}
}

func (m *metadataScrub) run(ctx context.Context) {
	comparisons := retry.TrackEach(m.cfg.Retries, "replica-comparison")
	defer comparisons.Done()
	for {
		results := map[string]error{}
		wait := min(idlePoll, m.cfg.Interval)
		for _, g := range m.cfg.Groups() {
			if g.IsLeader() && m.due(g) {
				results[fmt.Sprint("Raft group ", g.ID())] = m.compare(ctx, g)
			}
			_ = g.ForwardRequest(ctx) // it is repeated until the request is met
			if st := g.ScrubStats(); st.Wanted != 0 && st.WantedFor < idlePoll {
				wait = min(wait, requestPoll)
			}
		}
		comparisons.Note(results)
		if retry.SleepOrWake(ctx, wait, m.cfg.Host.ComparisonRequests()) != nil {
			return
		}
	}
}

func (m *metadataScrub) due(g *raftgroup.Group) bool {
	st := g.ScrubStats()
	age := time.Duration(store.TimeOf(m.cfg.Clock())-st.Last.At) * time.Millisecond
	switch {
	case st.Wanted != 0:
		return true
	case st.Last.Index == 0:
		return time.Since(m.started) >= min(firstComparison, m.cfg.Interval)
	case age.Abs() >= m.cfg.Interval || age < -maxRetry: // a time in the future is that of a wrong clock
		return true
	}
	// While a replica is away, repeating it would only read the others again.
	return !st.Last.Clean() && age >= max(m.retries[g.ID()].delay, retryAfter) && g.AllAnswer()
}

func (m *metadataScrub) compare(ctx context.Context, g *raftgroup.Group) error {
	c, err := g.Compare(ctx)
	switch {
	case err != nil:
		m.cfg.Logger.Debug("the replicas were not compared; this is tried again", "group", g.ID(), "err", err)
	case c.Clean():
		delete(m.retries, g.ID())
	default:
		r, ok := m.retries[g.ID()]
		if !ok {
			r.backoff = retry.Exponential(retryAfter, maxRetry)
		}
		r.delay = r.backoff.Next()
		m.retries[g.ID()] = r
	}
	for _, r := range c.Replicas {
		if r.Finding != raftgroup.Equal && r.Finding != raftgroup.NotCompared {
			m.cfg.Logger.Error("damage found", "group", g.ID(), "replica", r.Node, "index", c.Index, "why", r.Why)
		}
	}
	return err
}

// MetadataReports describes the comparisons and repairs of a node's replicas.
func MetadataReports(groups []*raftgroup.Group, interval time.Duration) (all []*pb.MetaScrubReport) {
	for _, g := range groups {
		st := g.ScrubStats()
		r := &pb.MetaScrubReport{
			Group: uint32(g.ID()), IntervalMs: interval.Milliseconds(),
			Index: st.Last.Index, ComparedMs: int64(st.Last.At), CompletedMs: int64(st.Last.Completed),
			Wanted: st.Wanted, WantedForMs: st.WantedFor.Milliseconds(), Comparing: st.Comparing, FullSpeed: st.FullSpeed, Read: st.Read,
			Quarantine: st.Quarantine, Replaced: st.Replaced, ReplacedMs: int64(st.ReplacedAt), ReplacedWhy: st.ReplacedWhy,
		}
		if st.Stuck {
			r.RepairError = text(st.ReplaceErr)
		}
		for _, c := range st.Last.Replicas {
			r.Replicas = append(r.Replicas, &pb.ComparedReplica{Node: uint32(c.Node), Finding: uint32(c.Finding), Why: c.Why})
		}
		all = append(all, r)
	}
	return all
}

func (s *Scrubber) setMetadataSpeed(_ context.Context, _ fabric.Peer, r *pb.ScrubRequest) (*pb.Empty, error) {
	for _, g := range s.cfg.Groups() {
		if r.FullSpeed {
			g.RequestComparison(true)
		} else {
			g.PaceComparison()
		}
	}
	return nil, nil
}

// SetMetadataSpeed requests a comparison at full speed of every group that a node has a
// replica of; or, without full, slows those down. Call it for all nodes: a request is
// carried out by whichever replica leads.
func SetMetadataSpeed(ctx context.Context, f fabric.Fabric, to placement.NodeID, full bool) error {
	_, err := rpc.ScrubSetMetadataSpeed.Call(ctx, f, to, &pb.ScrubRequest{FullSpeed: full})
	return err
}
