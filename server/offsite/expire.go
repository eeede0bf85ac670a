package offsite

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/expire"
	"github.com/cairn-storage/cairn/node/offsite/record"
)

// maxVanished bounds the vanished points that the record names.
const maxVanished = 200

// expire applies the rule, and sweeps if that is due.
func (r *run) expire(ctx context.Context, succeeded bool) error {
	set := r.cfg.Settings
	rule := expire.Rule{Hourly: set.KeepHourly, Daily: set.KeepDaily, Weekly: set.KeepWeekly, Monthly: set.KeepMonthly}
	var known []archive.PointID
	if err := r.change(ctx, func(state *record.Record) { known = convert[archive.PointID](state.Points) }); err != nil {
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

// Forget accepts the loss of the points that have vanished.
func (s *Service) Forget(ctx context.Context) error {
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
