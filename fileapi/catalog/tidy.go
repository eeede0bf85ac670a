package catalog

import (
	"cmp"
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

// tidyEvery is how often a filesystem with pending work is looked after, by its mounts or by somebody else.
const tidyEvery = 5 * time.Minute

// Run tidies until ctx ends.
func (c *Catalog) Run(ctx context.Context) { c.Serve(ctx, c.tidyJobs()...) }

// Tidy does now what [Catalog.Run] does. It goes on behind what fails and returns all errors.
func (c *Catalog) Tidy(ctx context.Context) error {
	_, err := schedule.RunAll(ctx, c.store, c.tidyJobs()...)
	return err
}

// tidyJobs complete what was begun, take deleted filesystems away, and remove in the others
// what nobody can reach any more, unless that was done in the last minutes. Any number may run at once.
func (c *Catalog) tidyJobs() []schedule.Job {
	housekeeping := Job("housekeeping", nil, c.tidy)
	housekeeping.Watches = store.AllCols
	housekeeping.Delay = tidyEvery
	deletion := Job("deletion", nil, c.tidy)
	deletion.Wants = func(n store.Name) bool { return n.State == store.NameDeleting }
	return []schedule.Job{housekeeping, deletion}
}

func (c *Catalog) tidy(ctx context.Context, f *Filesystem) (schedule.Next, error) {
	s, err := c.Rows(f).Status(ctx)
	switch {
	case store.ReasonOf(err) == machine.ReasonStale:
		return schedule.Idle, c.format(ctx, f)
	case err != nil:
		return schedule.Idle, err
	case s.Ended && f.Deleting:
		return schedule.Idle, c.bury(ctx, f)
	case s.Ended:
		return schedule.Idle, c.mark(ctx, f)
	}
	next := schedule.Idle
	switch err := c.upgrade(ctx, f); {
	case store.Is(err, store.KindNoSpace): // reaping must go on, to free space
		next = schedule.After(tidyEvery, "free space")
	case err != nil:
		return next, err
	}
	again, err := c.reap(ctx, f, s)
	return next.Or(again), err
}

// upgrade turns on the features that a filesystem lacks when it is formatted, or when an earlier release made it.
func (c *Catalog) upgrade(ctx context.Context, f *Filesystem) error {
	return cmp.Or(c.divide(ctx, f), c.upgradeRemovals(ctx, f))
}

func (c *Catalog) reap(ctx context.Context, f *Filesystem, s *machine.Status) (schedule.Next, error) {
	const reason = "sessions, uploads or the trash to expire"
	due, err := c.Rows(f).ReapDue(ctx)
	if err != nil || due == 0 {
		return schedule.Idle, err
	}
	wait := max(due.Std().Sub(c.now()), tidyEvery-c.now().Sub(s.Reaped.Std()).Abs())
	if wait > 0 {
		return schedule.After(wait, reason), nil
	}
	for {
		r, err := c.Rows(f).Reap(ctx)
		if err != nil || !r.More {
			return schedule.After(tidyEvery, reason), err
		}
	}
}
