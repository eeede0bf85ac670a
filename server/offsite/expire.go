package offsite

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/expire"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/store"
)

// maxVanished bounds the vanished points that the record names.
const maxVanished = 200

// expire applies the rule, and sweeps if that is due.
func (r *run) expire(ctx context.Context, succeeded bool) error {
	set := r.cfg.Settings
	rule := expire.Rule{Hourly: set.KeepHourly, Daily: set.KeepDaily, Weekly: set.KeepWeekly, Monthly: set.KeepMonthly}
	var known []archive.PointID
	err := r.change(ctx, func(state *record.Record) {
		known = convert[archive.PointID](state.Points)
		maps.DeleteFunc(state.InUse, func(_ string, until time.Time) bool { return until.Before(r.now()) })
		rule.InUse = convert[archive.PointID](slices.Collect(maps.Keys(state.InUse)))
	})
	if err != nil {
		return err
	}
	points, err := expire.Points(ctx, r.to, rule, known)
	if err != nil {
		return err
	}
	due := false
	err = r.change(ctx, func(state *record.Record) {
		notePoints(state, points)
		due = r.sweepDue(state, succeeded)
	})
	if err != nil || !due {
		return err
	}
	limited := r.to
	limited.Store = r.link.To(r.to.Store)
	missing, err := expire.Sweep(ctx, limited, points.Kept, r.meter)
	if err != nil {
		return err
	}
	return r.change(ctx, func(state *record.Record) {
		state.Swept = r.now()
		state.Garbage = false
		state.Missing = int64(missing)
	})
}

func notePoints(state *record.Record, points expire.Outcome) {
	state.Points = convert[string](points.Kept)
	state.Garbage = state.Garbage || len(points.Expired) > 0
	found := convert[string](slices.Concat(points.Kept, points.Expired))
	state.Vanished = slices.DeleteFunc(state.Vanished, func(id string) bool { return slices.Contains(found, id) })
	state.Vanished = first(append(state.Vanished, convert[string](points.Vanished)...), maxVanished)
	if state.Newest != nil && !slices.Contains(found, state.Newest.ID) {
		state.Newest = nil
	}
}

// sweepDue is true as often as points are verified, and after a run that has found damage, to count
// it in the older points. After a failure the target may be full, so any garbage is enough.
func (r *run) sweepDue(state *record.Record, succeeded bool) bool {
	switch {
	case len(state.Vanished) > 0:
		return false
	case !succeeded:
		return state.Garbage
	}
	return r.mending || r.now().Sub(state.Swept).Abs() >= r.cfg.Settings.VerifyInterval
}

// A reader of a point renews its claim every keepRenewal, for keepTime.
const keepRenewal, keepTime = time.Minute, 15 * time.Minute

// Keep stops a point from expiring during a long read, until release is called.
func (s *Service) Keep(ctx context.Context, point *archive.Point) (release func()) {
	claim := func(r *record.Record) error {
		if r.InUse == nil {
			r.InUse = map[string]time.Time{}
		}
		r.InUse[string(point.ID)] = s.cfg.Now().Add(keepTime)
		return nil
	}
	ctx, cancel := context.WithCancel(ctx)
	var renewing sync.WaitGroup
	renewing.Go(func() {
		for retry.Sleep(ctx, keepRenewal) == nil {
			if at, err := s.site(); err == nil {
				_, _ = at.update(ctx, claim) // at worst the read fails, and says why
			}
		}
	})
	return func() {
		cancel()
		renewing.Wait()
	}
}

// Forget accepts the loss of the points that have vanished, or without a target the end of the backups.
func (s *Service) Forget(ctx context.Context) error {
	if s.cfg.Settings.Target == "" {
		_, err := record.Update(ctx, s.cfg.Store, func(r *record.Record) error {
			if r.Place == "" {
				return store.Errorf(store.KindInvalid, "forget", "the cluster has no off-site backup")
			}
			r.Newest = nil
			return nil
		})
		return err
	}
	at, err := s.site()
	if err != nil {
		return err
	}
	_, err = at.update(ctx, func(r *record.Record) error {
		r.Vanished = nil
		r.Swept = time.Time{}
		return nil
	})
	return err
}

func convert[To, From ~string](from []From) (to []To) {
	for _, s := range from {
		to = append(to, To(s))
	}
	return to
}
