package control

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
)

// tidyEvery is how often one of all processes tidies.
const tidyEvery = 10 * time.Minute

// Run works at copies, and tidies now and then, in one process at a time, until ctx ends.
func (s *Service) Run(ctx context.Context) {
	if s.registerer != nil {
		if err := s.registerer.Register(s.copiedBytes); err != nil {
			s.log.Warn("cannot register the metric of copied bytes", "err", err)
		} else {
			defer s.registerer.Unregister(s.copiedBytes)
		}
	}
	var copier sync.WaitGroup
	copier.Go(func() { s.runCopies(ctx) })
	defer copier.Wait()
	for {
		if retry.Sleep(ctx, tidyEvery/2+rand.N(tidyEvery/2)) != nil {
			return
		}
		if mine, err := s.catalog.Turn(ctx, "tidied", tidyEvery, s.now()); err != nil || !mine {
			continue // the root has no leader, or another process did it
		}
		if err := s.Tidy(ctx); err != nil && ctx.Err() == nil {
			s.log.Warn("volume housekeeping failed and will be retried", "err", err)
		}
	}
}

// Tidy ends what was begun and what has had its time, takes up copies that nobody works
// at, takes the snapshots that are scheduled, deletes and rotates the keys whose time has come, and
// tidies the registry. It goes on behind what fails and returns all errors. Any number may
// run at once.
func (s *Service) Tidy(ctx context.Context) error {
	families, err := s.catalog.Families(ctx, Operator, false)
	if err != nil {
		return err
	}
	schedules, err := s.Schedules(ctx)
	errs := []error{err}
	for _, ns := range families {
		errs = append(errs, s.tidyFamily(ctx, ns), s.keepSchedules(ctx, schedules, ns))
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return errors.Join(append(errs, s.catalog.Tidy(ctx), s.keys.Tidy(ctx))...)
}
