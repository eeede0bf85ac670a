package raftgroup

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/store"
)

// ClusterClock is the time that the nodes agree on; package node/clock has one.
type ClusterClock interface {
	// Stamp returns the time for an entry, or why the node may not stamp one.
	Stamp(ctx context.Context) (time.Time, error)
	// Confirm asks the other nodes anew; ok reports that a majority supports the time.
	Confirm(ctx context.Context) (now time.Time, ok bool)
}

const (
	// maxAhead is how far group time may be ahead of the cluster time. Up to this it stands
	// still until the cluster time has caught up; beyond, it is rewound. Replicas apply
	// rewinds by it, so it is part of the log's format.
	maxAhead = store.Time(time.Minute / time.Millisecond)
	// aheadInterval is how often an idle leader looks whether its group is ahead.
	aheadInterval = 2 * time.Second
	// clockError covers the difference between the cluster times of two nodes, and the
	// rounding of blob creation times to seconds.
	clockError = 2 * time.Second
)

// Time returns the group time of the last entry applied here.
func (g *Group) Time() store.Time { return g.fsm.pos.Load().time }

// Now returns the group time that a command would get if this replica proposed it now. It
// goes on while no commands come.
func (g *Group) Now() store.Time {
	now := store.TimeOf(g.h.opts.Clock())
	if g.aheadOf(now) {
		return now
	}
	return max(now, g.Time())
}

// Ahead reports whether the group time must be rewound before the group takes commands.
func (g *Group) Ahead() bool { return g.aheadOf(store.TimeOf(g.h.opts.Clock())) }

func (g *Group) aheadOf(now store.Time) bool {
	return g.h.opts.Cluster != nil && g.Time()-now > maxAhead
}

// stamp returns the time of the next entry. A group that is ahead is rewound first, as it
// would expire things early.
func (g *Group) stamp() (store.Time, error) {
	if g.h.opts.Cluster == nil {
		return g.Now(), nil
	}
	if err := g.awaitGroupTime(); err != nil {
		return 0, err
	}
	now, err := g.h.opts.Cluster.Stamp(g.ctx)
	if err != nil {
		return 0, err
	}
	if at := store.TimeOf(now); !g.aheadOf(at) {
		return at, nil
	}
	return g.rewind()
}

// awaitGroupTime waits until a new leader has applied the entries of earlier terms.
func (g *Group) awaitGroupTime() error {
	if g.IsLeader() {
		return nil
	}
	ctx, cancel := context.WithTimeout(g.ctx, enqueueTimeout)
	defer cancel()
	err := g.awaitReady(ctx)
	if err != nil && ctx.Err() != nil {
		return g.unavailable("the new leader is still applying its log")
	}
	return err
}

// rewindIfAhead rewinds, in the background, a group that this replica leads.
func (g *Group) rewindIfAhead() {
	if !g.IsLeader() || !g.Ahead() || g.rewinding.Swap(true) {
		return
	}
	g.tasks.run(func() {
		defer g.rewinding.Store(false)
		if _, err := g.rewind(); err != nil && g.ctx.Err() == nil {
			g.log.Warn("group time is ahead and was not rewound", "err", err)
		}
	})
}

// rewind sets the group time back to the cluster time, which it returns, if a majority of
// the clocks confirms that the group is ahead.
func (g *Group) rewind() (store.Time, error) {
	now, ok := g.h.opts.Cluster.Confirm(g.ctx)
	to, from := store.TimeOf(now), g.Time()
	switch {
	case !g.aheadOf(to):
		return to, nil
	case !ok || now.Before(store.Epoch2020): // a clock that was reset proves nothing
		err := g.unavailable(fmt.Sprintf("its time, %s, is ahead of the cluster time, and no majority of the clocks confirms that", from.Std().Format(time.RFC3339)))
		err.Hint = "set the clocks right and bring back the nodes of the root group; see `cairn doctor`"
		return 0, err
	}
	r := Rewind{To: to, Quiet: store.TimeOf(now.Add(clockError))}
	if pos := g.fsm.pos.Load(); pos.index <= g.opened.index && pos.term <= g.opened.term {
		r.Quiet = store.TimeOf(now.Add(-time.Since(g.opened.at)))
	}
	if err := g.submit(func() raft.Future { return g.raft.Apply(r.encode(), enqueueTimeout) }); err != nil {
		return 0, g.unavailable("group time is ahead, and rewinding it failed: " + err.Error())
	}
	g.log.Warn("group time was ahead of the cluster time and has been rewound", "from", from.Std(), "to", to.Std())
	return to, nil
}

// opened is where the log ended when the replica was started.
type opened struct {
	at          time.Time
	index, term uint64
}
