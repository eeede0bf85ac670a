package monitor

import (
	"cmp"
	"context"
	"time"

	"github.com/cairn-storage/cairn/account/monitor/alarm"
	"github.com/cairn-storage/cairn/internal/schedule"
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

	// Of and MeasureOne replace Wanted and Measure in a survey of many resources. A resource is measured
	// again only after a change, or if its points are volatile. Otherwise its last points are repeated.
	Of         store.NameKind
	MeasureOne func(ctx context.Context, resource store.Name, emit Emit) (volatile bool, err error)
}

// job is what one process does for the cluster, once in a span of time.
type job struct {
	name   string
	every  time.Duration
	wanted func(context.Context) (bool, error)
	run    func(ctx context.Context, span time.Time) error

	// Owned by who calls tend.
	done   time.Time // the last span for which it is known to be
	failed time.Time // when its last attempt did
}

// late is how long after a full minute jobs run, so that its points have arrived.
const late = alarm.Settle + time.Second

// scheduled returns a job for the scheduler. Until a span is done, it looks once a minute.
func (s *Service) scheduled(j *job) schedule.Job {
	first := time.Now().Add(s.untilPastMinute(late))
	run := func(ctx context.Context, run *schedule.Run) (schedule.Next, error) {
		var err error
		// An assignment comes at any second. After a failover, it makes up for the current minute.
		second := s.cfg.Now().Sub(s.cfg.Now().Truncate(time.Minute))
		if !run.Changed || time.Now().After(first) && second >= late {
			err = s.tend(ctx, j)
		}
		wait := s.untilPastMinute(late)
		if j.resting(s.cfg.Now()) { // which must not count as a success
			return schedule.Leased(wait), err
		}
		if now := s.cfg.Now(); j.done.Equal(now.Truncate(j.every)) {
			wait = j.done.Add(j.every + late).Sub(now)
		}
		return schedule.After(wait, "the next round"), err
	}
	return schedule.Job{JobSpec: store.JobSpec{Name: jobPrefix + j.name}, Run: run}
}

const jobPrefix = "cloudwatch-"

func (s *Service) addJobs() {
	s.jobs = []*job{
		{name: "alarms", every: time.Minute, wanted: s.Alarms.Busy, run: func(ctx context.Context, _ time.Time) error { return s.Alarms.EvaluateAll(ctx) }},
		s.expiry("old-points", s.Metrics), s.expiry("old-history", s.Alarms),
	}
	for _, v := range s.cfg.Surveys {
		if v.Of != 0 {
			s.runs.WithLabelValues(v.Name, "failed")
			continue
		}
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
