package scrub

import (
	"context"
	"errors"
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

// Uncompared returns the placement groups in which a disk has yet to mark the shards that it lacked
// when it was opened, or sets all. It does not apply to a new disk.
func (s *Scrubber) Uncompared(d *disk.Disk) (groups []uint32, all bool) {
	j, ok := s.jobsOf(d.Identity().Disk)
	if !ok || j.comparer.disk != d {
		return nil, true
	}
	left := j.comparer.left.Load()
	if left == nil {
		return nil, true
	}
	return *left, false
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
	alone := map[placement.PGID]*placement.PG{}
	for _, pg := range groups {
		if done[pg.ID] {
			continue
		}
		found, _ := c.compare(ctx, pg, silent) // the regular rounds report errors
		done[pg.ID] = found == enough
		if found == onlyCopy {
			alone[pg.ID] = pg
		}
	}
	if len(alone) > 0 && c.compareWithMetadata(ctx, alone) == nil {
		for id := range alone {
			done[id] = true
		}
	}
	var left []uint32
	for _, pg := range groups {
		if !done[pg.ID] {
			left = append(left, uint32(pg.ID))
		}
	}
	c.left.Store(&left)
	return len(left) == 0
}
