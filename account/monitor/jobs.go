package monitor

import (
	"cmp"
	"context"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// Survey measures what is the same from every process, so that one does it for all.
type Survey struct {
	Name  string        // stored
	Every time.Duration // divides a day; points have the time at which such a span begins
	// Wanted reports whether there is anything to measure. It is cheap.
	Wanted func(context.Context) (bool, error)
	// Measure emits points that are levels: it may run twice for a span.
	Measure Source
}

// job is what one process does for the cluster, once in a span of time.
type job struct {
	name   string
	every  time.Duration
	wanted func(context.Context) (bool, error)
	run    func(ctx context.Context, span time.Time) error

	done time.Time // the last span for which it is known to be; owned by who calls tend
}

func (s *Service) addJobs() {
	s.jobs = []*job{
		{name: "alarms", every: time.Minute, wanted: s.Alarms.Busy, run: func(ctx context.Context, _ time.Time) error { return s.Alarms.EvaluateAll(ctx) }},
		s.expiry("old-points", s.Metrics), s.expiry("old-history", s.Alarms),
	}
	for _, v := range s.cfg.Surveys {
		s.jobs = append(s.jobs, &job{name: v.Name, every: v.Every, wanted: v.Wanted, run: func(ctx context.Context, span time.Time) error {
			reports, unmeasured := s.collect(ctx, v.Measure, span)
			_, err := s.add(ctx, reports)
			return cmp.Or(err, unmeasured)
		}})
	}
}

// keeper has rows of accounts.
type keeper interface {
	Owners(context.Context) ([]string, error)
	Sweep(ctx context.Context, owner string) error
	Forget(ctx context.Context, owner string) error
}

// expiry returns the job that deletes what is old, and all of accounts that are gone.
func (s *Service) expiry(name string, k keeper) *job {
	j := &job{name: name, every: 24 * time.Hour}
	j.wanted = func(ctx context.Context) (bool, error) {
		owners, err := k.Owners(ctx)
		if err == nil && len(owners) == 0 { // what comes today is not old today
			j.done = s.cfg.Now().Truncate(j.every)
		}
		return len(owners) > 0, err
	}
	j.run = func(ctx context.Context, _ time.Time) error {
		owners, failed := k.Owners(ctx)
		for _, owner := range owners {
			_, err := s.cfg.IAM.Find(ctx, owner)
			if err == nil {
				err = k.Sweep(ctx, owner)
			} else if store.Is(err, store.KindNotFound) {
				err = k.Forget(ctx, owner)
			}
			failed = cmp.Or(failed, err)
		}
		return failed
	}
	return j
}
