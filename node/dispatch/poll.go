package dispatch

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/leader"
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
		reply := d.call(bounded, q)
		cancel()
		token = reply.GetToken()
		if !d.take(group, p, reply) || retry.Sleep(ctx, pollGap) != nil {
			return
		}
	}
}

// call returns the leader's reply, or nil if there is none.
func (d *Dispatcher) call(ctx context.Context, q *pb.DispatchPoll) (reply *pb.DispatchPollReply) {
	// An error only ends the leases. `cairn status` reports a group without a leader.
	_ = d.rows.AtGroup(leader.Held(ctx, pollWait), q.Group, func(ctx context.Context, to placement.NodeID) (err error) {
		reply, err = rpc.DispatchPoll.Call(ctx, d.fabric, to, q)
		return err
	})
	return reply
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
		d.workers.ChangesMissed(func(ns store.NS) bool {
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
