package catalog

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// tidyEvery is how often each filesystem is looked after, by its mounts or by somebody else.
const tidyEvery = 5 * time.Minute

// Run tidies now and then, and at once when something was deleted here, until ctx ends.
func (c *Catalog) Run(ctx context.Context) {
	for {
		if retry.SleepOrWake(ctx, tidyEvery/2+rand.N(tidyEvery/2), c.due) != nil {
			return
		}
		if err := c.Tidy(ctx); err != nil && ctx.Err() == nil {
			c.log.Warn("filesystem housekeeping failed and will be retried", "err", err)
		}
	}
}

// Tidy completes what was begun, takes deleted filesystems away, and removes in the others
// what nobody can reach any more, unless that was done in the last minutes. It goes on
// behind what fails and returns all errors. Any number may run at once.
func (c *Catalog) Tidy(ctx context.Context) error {
	all, err := c.List(ctx, "")
	errs := []error{err}
	for _, f := range all {
		if err := c.tidy(ctx, f); err != nil {
			errs = append(errs, fmt.Errorf("filesystem %s: %w", f.Name, err))
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return errors.Join(errs...)
}

func (c *Catalog) tidy(ctx context.Context, f *Filesystem) error {
	s, err := c.Rows(f).Status(ctx)
	if err == nil && !s.Ended {
		err = c.divide(ctx, f)
	}
	if err == nil && !s.Ended {
		err = c.upgradeRemovals(ctx, f)
	}
	switch {
	case store.ReasonOf(err) == machine.ReasonStale:
		return c.format(ctx, f)
	case store.Is(err, store.KindNotFound): // its namespace: somebody was faster
		return nil
	case err != nil || c.now().Sub(s.Reaped.Std()).Abs() < tidyEvery:
		return err
	case s.Ended:
		return c.bury(ctx, f)
	}
	for {
		r, err := c.Rows(f).Reap(ctx)
		if err != nil || !r.More {
			return err
		}
	}
}
