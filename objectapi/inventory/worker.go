package inventory

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/calendar"
	"github.com/cairn-storage/cairn/objectapi/jobs"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// afterRefusal is when a report is tried again that its destination has refused.
const afterRefusal = time.Hour

// turn is what the worker needs of a *jobs.Turn.
type turn interface {
	State() []byte
	Save(ctx context.Context, state []byte) error
	Now() time.Time
}

// Worker writes the reports of buckets. All fields must be set.
type Worker struct {
	// List is [machine.Client.ListVersions].
	List func(context.Context, store.NS, machine.ListVersions) (*machine.VersionsPage, error)
	// Transport makes S3 requests as somebody.
	Transport func(*iam.Identity) http.RoundTripper
	Day       calendar.Day
	Logger    *slog.Logger
	Metrics   *Metrics
}

// Job returns the worker as a job.
func (w *Worker) Job() jobs.Job {
	return jobs.Job{
		Name:  "inventory",
		Wants: func(b *bucket.Bucket) bool { return b.Has(bucket.FieldInventory) },
		Run: func(ctx context.Context, b *bucket.Bucket, t *jobs.Turn) (time.Duration, error) {
			return w.run(ctx, b, t)
		},
		AtOnce: 2,
	}
}

// run writes the reports that are due, and returns when the next is.
func (w *Worker) run(ctx context.Context, b *bucket.Bucket, t turn) (again time.Duration, err error) {
	s, err := parseState(t.State())
	if err != nil {
		return 0, err
	}
	configs, err := Setting.Of(b)
	if err != nil {
		return 0, err
	}
	order, enabled := s.adopt(configs)
	next := t.Now().Add(time.Duration(w.Day))
	for _, id := range order {
		// No report waits for more than a week, unless group time was rewound.
		if wait := s.Due[id].Std().Sub(t.Now()); wait <= 0 || wait > max(8*time.Duration(w.Day), time.Minute) {
			if err := w.deliver(ctx, newReport(w, b, enabled[id], t, s), id); err != nil {
				return 0, fmt.Errorf("inventory %s: %w", enabled[id].ID, err)
			}
		}
		if due := s.Due[id].Std(); due.Before(next) {
			next = due
		}
	}
	return max(next.Sub(t.Now()), 0), nil
}

// deliver writes a report or learns that it cannot, and saves when it is due again.
func (w *Worker) deliver(ctx context.Context, r *report, id string) error {
	s := r.state
	if s.Current == nil {
		s.Current = &progress{Config: id, Began: store.TimeOf(r.turn.Now())}
	}
	err := r.write(ctx)
	period := time.Duration(periods[r.Schedule.Frequency]) * time.Duration(w.Day)
	result, due := delivered, w.Day.Start(s.Current.Began.Std()).Add(period)
	if err != nil && !s3client.Temporary(err) {
		w.Logger.Warn("an inventory was not delivered; check that its destination exists and lets s3.amazonaws.com write",
			"bucket", r.source.Name, "inventory", r.ID, "cause", err)
		result, due = refused, r.turn.Now().Add(max(w.Day.Scale(afterRefusal), time.Second))
	} else if err != nil {
		return err
	}
	w.Metrics.reports.WithLabelValues(result).Inc()
	s.Current, s.Due[id] = nil, store.TimeOf(due)
	return r.save(ctx)
}
