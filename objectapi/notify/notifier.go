package notify

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/jobs"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
	"github.com/cairn-storage/cairn/objectapi/targets"
)

// JobName is the name of the job that delivers.
const JobName = "events"

const (
	// Retention is for how long an event is tried.
	Retention = 7 * 24 * time.Hour
	// MaxOwed is how many events of a bucket may wait; each of its targets has an equal share.
	MaxOwed = 1_000_000

	// settleTime bounds [Notifier.Settle], which looks every settleStep.
	settleTime = 3 * time.Second
	settleStep = 20 * time.Millisecond
)

// Notifier delivers events. All fields must be set, and then not changed.
type Notifier struct {
	Buckets *bucket.Registry
	Rows    *machine.Client
	Targets *targets.Registry
	Connect Connector
	Region  string
	MaxOwed int // [MaxOwed], but in tests
	Metrics *Metrics
	Logger  *slog.Logger
}

// Job returns the job that delivers.
func (n *Notifier) Job() jobs.Job {
	return jobs.Job{
		Name: JobName, Wants: func(b *bucket.Bucket) bool { return b.Has(bucket.FieldNotified) }, Run: n.run,
		Watches: machine.EventCols, Pending: n.Rows.HasEvents,
	}
}

// Set gives a bucket's documents a configuration; an empty one removes it.
func Set(docs *bucket.Docs, c *Config) (err error) {
	if c.Empty() {
		docs[bucket.FieldNotification] = nil
		return nil
	}
	docs[bucket.FieldNotified] = []byte{1}
	docs[bucket.FieldNotification], err = s3xml.Marshal(Root, c)
	return err
}

// Settle gives the events that have happened a few seconds to be delivered, before their bucket
// or its configuration goes. It does not wait for a target that is behind already.
func (n *Notifier) Settle(ctx context.Context, b *bucket.Bucket) {
	ctx, cancel := context.WithTimeout(ctx, settleTime)
	defer cancel()
	recent := func(f *machine.Feed) bool { return clustertime.Since(f.Oldest.Std()) < settleTime }
	for b.Has(bucket.FieldNotification) {
		// In this order, or an event could pass from one to the other unseen.
		rows, _, err := n.Rows.Outbox(ctx, b.NS(), machine.Events, nil, 1)
		if err != nil {
			return
		}
		feeds, err := n.Rows.Feeds(ctx, b.NS())
		if err != nil || len(rows) == 0 && !slices.ContainsFunc(feeds, recent) || retry.Sleep(ctx, settleStep) != nil {
			return
		}
	}
}

// dropped tells of events that will never be delivered.
func (n *Notifier) dropped(b *bucket.Bucket, target, reason string, count int) {
	if count > 0 {
		n.Metrics.dropped.WithLabelValues(reason).Add(float64(count))
		n.Logger.Warn("events were dropped undelivered", "bucket", b.Name, "target", target, "reason", reason, "events", count)
	}
}
