package dispatch

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/leader"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// pollTimeout is less than leaseTime, so that a node gives its leases up before it loses them.
	pollTimeout = 12 * time.Second
	// pollGap lets the changes of a busy group accumulate.
	pollGap = 25 * time.Millisecond
	// oldLeaderGap is how often the resources of a group are examined whose leader reports no changes.
	oldLeaderGap = 2 * time.Second
	// lazyGap replaces it for a job with [store.JobSpec.Lazy].
	lazyGap = time.Hour

	// kinds is the number of kinds of namespaces.
	kinds = int(store.KindTable) + 1
)

// poller is the goroutine that polls one group. Dispatcher.mu guards it.
type poller struct {
	leased    []string
	shared    tasks
	failing   []*pb.DispatchTask
	interrupt context.CancelFunc // ends the current call
	outdated  bool               // the current call must be repeated, whatever its result
	lazyDue   time.Time          // when an old leader's reply wakes the lazy jobs again
}

// wakesLazy reports whether the changes that a reply has missed are passed on to the lazy jobs.
func (p *poller) wakesLazy(reply *pb.DispatchPollReply) bool {
	if reply.Token == 0 && time.Now().Before(p.lazyDue) {
		return false
	}
	p.lazyDue = time.Now().Add(lazyGap)
	return true
}

// pollLocked starts to poll a group. With restart, a call that is in progress is repeated.
func (d *Dispatcher) pollLocked(ctx context.Context, group uint32, restart bool) {
	p := d.pollers[group]
	switch {
	case p == nil && len(d.workers.Jobs()) > 0:
		p = &poller{interrupt: func() {}}
		d.pollers[group] = p
		d.running.Go(func() { d.poll(ctx, group, p) })
	case p != nil && restart:
		p.outdated = true
		p.interrupt()
	}
}

// poll polls a group for as long as this node has leases there or needs its changes.
func (d *Dispatcher) poll(ctx context.Context, group uint32, p *poller) {
	var token uint64
	for {
		bounded, cancel := context.WithTimeout(ctx, pollTimeout)
		d.mu.Lock()
		p.interrupt = cancel
		p.outdated = false
		jobs := d.workers.Jobs()
		q := &pb.DispatchPoll{Group: group, Jobs: namesOf(jobs), Watches: watchesOf(jobs), Follow: d.followed[group], Token: token, Failing: p.failing}
		d.mu.Unlock()
		reply, gap := d.call(bounded, q, jobs)
		cancel()
		token = reply.GetToken()
		if !d.take(group, p, reply) || retry.Sleep(ctx, gap) != nil {
			return
		}
	}
}

// call returns the leader's reply, or nil if there is none, and the pause before the next call.
func (d *Dispatcher) call(ctx context.Context, q *pb.DispatchPoll, jobs []store.JobSpec) (reply *pb.DispatchPollReply, gap time.Duration) {
	// An error only ends the leases. `cairn status` reports a group without a leader.
	_ = d.rows.AtGroup(leader.Held(ctx, pollWait), q.Group, func(ctx context.Context, to placement.NodeID) (err error) {
		if d.dispatches(d.view.Node(to)) {
			reply, err = rpc.DispatchPoll.Call(ctx, d.fabric, to, q)
		} else {
			reply, err = d.callOld(ctx, to, q.Group, jobs)
		}
		return err
	})
	if reply != nil && reply.Token == 0 {
		return reply, oldLeaderGap
	}
	return reply, pollGap
}

// dispatches reports whether a node's binary has this package. That includes one that is limited to an
// earlier cluster version as this one is.
func (d *Dispatcher) dispatches(n *pb.NodeRow) bool {
	return n.GetMaxVersion() >= min(uint32(version.V4), d.view.Node(d.fabric.Self()).GetMaxVersion())
}

// callOld stands in for the reply of a leader of release 0.2.0, which polls all resources itself. But
// it may have no S3 gateway, so every node takes the gateway's jobs, as in that release.
func (d *Dispatcher) callOld(ctx context.Context, to placement.NodeID, group uint32, jobs []store.JobSpec) (*pb.DispatchPollReply, error) {
	role, err := raftgroup.AskRole(ctx, d.fabric, to, raftgroup.GroupID(group))
	if err != nil {
		return nil, err
	}
	if role != raftgroup.Leads {
		return nil, store.Errorf(store.KindMoved, "poll jobs", "node %d does not lead group %d", to, group)
	}
	ofGateway := slices.DeleteFunc(slices.Clone(jobs), func(j store.JobSpec) bool {
		return j.Of != store.NameBucket && j.Of != store.NameBatchJob && j.Of != store.NameTrails
	})
	return &pb.DispatchPollReply{Leased: namesOf(ofGateway), Missed: true}, nil
}

// take passes a reply on to the workers, and reports whether to poll again.
func (d *Dispatcher) take(group uint32, p *poller, reply *pb.DispatchPollReply) (again bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if reply == nil && p.outdated {
		return true
	}
	// Every probe has missed changes, but none that matter unless the node has resources in the group.
	involved := len(reply.GetLeased()) > 0 || len(reply.GetShared()) > 0 || d.followed[group]
	if reply.GetMissed() && involved {
		lazyToo := p.wakesLazy(reply)
		d.workers.ChangesMissed(func(job *store.JobSpec, ns store.NS) bool {
			if job.Lazy && !lazyToo {
				return false
			}
			return slices.ContainsFunc(d.view.Ranges(ns), func(r *pb.RangeRow) bool { return r.Group == group })
		})
	}
	for ns, cols := range reply.GetChanges() {
		d.workers.RowsChanged(store.NS(ns), store.Cols(cols))
	}
	shared := decodeTasks(reply.GetShared())
	if !slices.Equal(p.leased, reply.GetLeased()) || !maps.Equal(p.shared, shared) {
		p.shared = shared
		p.leased = reply.GetLeased()
		d.note(func(n *news) { n.rescan = true })
	}
	again = reply != nil && (involved || p.outdated)
	if !again {
		delete(d.pollers, group)
	}
	return again
}

func namesOf(jobs []store.JobSpec) (names []string) {
	for _, j := range jobs {
		names = append(names, j.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func watchesOf(jobs []store.JobSpec) []uint64 {
	watches := make([]uint64, kinds)
	for _, j := range jobs {
		watches[j.Service] |= uint64(j.Watches)
	}
	return watches
}
