package lifecycle

import (
	"cmp"
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/jobs"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/tiering"
	"github.com/cairn-storage/cairn/store"
)

const (
	// remindersAtOnce is how many reminders are seen to at a time.
	remindersAtOnce = 32
	// restShare is how many times longer than reading the reminders took the job then rests,
	// so that a flood of restores, each of which wakes it, does not keep it reading.
	restShare = 4
)

// Restore begins a restore of a version, makes one faster, or gives one that is completed another
// end; open tells of the last. It is durable on return. What S3 refuses is an s3err.Error.
func (w *Worker) Restore(ctx context.Context, b *bucket.Bucket, cause machine.Cause, key string, v machine.VersionID, r *tiering.Request) (open bool, err error) {
	rows, err := w.Rows(b, cause)
	if err != nil {
		return false, err
	}
	err = patiently(func() error {
		rec, was, err := stateOf(ctx, rows, b.NS(), key, v)
		if err != nil {
			return err
		}
		now := w.Now()
		state, err := was.Request(rec.StorageClass, r, now, w.Pace)
		if err != nil {
			return err
		}
		marked, err := w.mark(ctx, b, func(m *marks) { m.Restores, m.Tiered = true, m.Tiered || tiering.Monitored(rec) })
		if err != nil {
			return err
		}
		tell := machine.RestoreBegun
		if b, open = marked, was.Restore.Open(now); open {
			tell = 0
		}
		return rows.Remind(ctx, b.NS(), machine.Reminder{Key: key, Version: v, Due: state.Due()}, rec.Stamp(), state.Encode(), tell)
	})
	if err != nil {
		return false, err
	}
	if !open {
		w.restores.WithLabelValues("begun").Inc()
	}
	return open, nil
}

// runRestores is the job: it sees to the reminders that are due.
func (w *Worker) runRestores(ctx context.Context, b *bucket.Bucket, turn *jobs.Turn) (time.Duration, error) {
	rows, err := w.Rows(b, machine.Cause{})
	if err != nil {
		return 0, err
	}
	var next store.Time
	var after machine.Reminder
	var reading time.Duration
	var failed error // does not hold up the pages behind it
	for more := true; more; {
		var page []machine.Reminder
		began := time.Now()
		if page, more, err = rows.Reminders(ctx, b.NS(), after); err != nil {
			return 0, err
		}
		reading += time.Since(began)
		failed = cmp.Or(failed, w.remind(ctx, rows, b.NS(), page, store.TimeOf(turn.Now())))
		for _, after = range page {
			if after.Due != 0 {
				next = min(cmp.Or(next, after.Due), after.Due)
			}
		}
	}
	retry.Sleep(ctx, restShare*reading)
	if next == 0 {
		return jobs.Idle, failed
	}
	return next.Std().Sub(turn.Now()), failed
}

// remind sees to the reminders that are due at now, and notes in each when it is due again.
func (w *Worker) remind(ctx context.Context, rows *machine.Client, ns store.NS, page []machine.Reminder, now store.Time) error {
	var g errgroup.Group
	g.SetLimit(remindersAtOnce)
	for i := range page {
		if r := &page[i]; r.Due <= now {
			g.Go(func() error { return patiently(func() error { return w.advance(ctx, rows, ns, r, now) }) })
		}
	}
	return g.Wait()
}

// advance takes a restore its next step, by the command that also writes the event of that.
func (w *Worker) advance(ctx context.Context, rows *machine.Client, ns store.NS, r *machine.Reminder, now store.Time) error {
	rec, state, err := stateOf(ctx, rows, ns, r.Key, r.Version)
	if store.Is(err, store.KindNotFound) {
		r.Due = 0
		return rows.Remind(ctx, ns, *r, 0, nil, 0)
	}
	if err != nil {
		return err
	}
	if r.Due = state.Due(); r.Due == 0 || r.Due > now {
		return rows.Remind(ctx, ns, *r, rec.Stamp(), rec.Tiering, 0)
	}
	state, completed := state.Advance()
	tell, step := machine.RestoreExpired, "expired"
	if completed {
		tell, step = machine.Restored, "completed"
	}
	r.Due = state.Due()
	if err = rows.Remind(ctx, ns, *r, rec.Stamp(), state.Encode(), tell); err == nil {
		w.restores.WithLabelValues(step).Inc()
	}
	return err
}
