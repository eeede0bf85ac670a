package scrub

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
)

// A disk that is opened may be an older image of itself. It is compared at once, and promises do not
// count on it until then.

// startingTime bounds how long [Scrubber.Starting] holds.
const startingTime = 10 * time.Second

var errHolderDown = errors.New("its node is down")

// Compared reports whether a disk has marked the shards that it lacked when it was opened.
func (s *Scrubber) Compared(d *disk.Disk) bool {
	j, ok := s.jobsOf(d.Identity().Disk)
	return ok && j.comparer.disk == d && j.comparer.current.Load()
}

// Starting reports whether a disk that was just opened is in its first attempt at that.
func (s *Scrubber) Starting() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, j := range s.disks {
		if !j.comparer.tried.Load() && time.Since(j.comparer.opened) < startingTime {
			return true
		}
	}
	return false
}

// compareOpened returns when each group has been compared once, or ctx ends.
func (c *comparer) compareOpened(ctx context.Context) {
	done := map[placement.PGID]bool{}
	backoff := retry.Exponential(100*time.Millisecond, 5*time.Second)
	for {
		complete := c.cfg.Local.IsNew(c.disk) || c.compareRemaining(ctx, done)
		c.current.Store(complete)
		c.tried.Store(true)
		if complete || backoff.Wait(ctx) != nil {
			return
		}
	}
}

// compareRemaining adds groups to done, and reports whether none is left.
func (c *comparer) compareRemaining(ctx context.Context, done map[placement.PGID]bool) bool {
	groups, err := c.groups(ctx)
	if err != nil {
		return false
	}
	silent := map[placement.DiskID]error{}
	for _, d := range c.cfg.Root.View().Disks() {
		if state, _ := c.cfg.Root.Live().Node(placement.NodeID(d.Node)); state == root.Down {
			silent[placement.DiskID(d.Id)] = errHolderDown
		}
	}
	for _, pg := range groups {
		if !done[pg.ID] {
			done[pg.ID], _ = c.compare(ctx, pg, silent) // the regular rounds report errors
		}
	}
	return !slices.ContainsFunc(groups, func(pg *placement.PG) bool { return !done[pg.ID] })
}
