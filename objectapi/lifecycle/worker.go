package lifecycle

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/jobs"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/tiering"
)

// The names of the jobs. They are stored.
const (
	passJob    = "lifecycle"
	restoreJob = "restores"
)

// passesAtOnce is how many buckets a gateway walks at a time. All are due at midnight.
const passesAtOnce = 2

// Options are what a worker needs.
type Options struct {
	Buckets *bucket.Registry
	Jobs    *jobs.Runner
	// Rows returns the client for the commands of a bucket.
	Rows func(*bucket.Bucket, machine.Cause) (*machine.Client, error)
	// Move moves the data of a version. A version that is gone is [store.KindNotFound], one that
	// something else has changed [store.KindConflict].
	Move func(ctx context.Context, b *bucket.Bucket, key string, v machine.VersionID, to machine.Transition) error
	// Done is told of each action that was carried out. It must not wait.
	Done func(*bucket.Bucket, *Action)
	Pace tiering.Pace
	Now  func() time.Time

	Logger *slog.Logger
	*Metrics
}

// Worker does the background work of one gateway. Its methods may be called concurrently.
type Worker struct {
	Options

	life    context.Context
	stop    context.CancelFunc
	running sync.WaitGroup

	mu     sync.Mutex
	noting map[read]bool
}

// Start adds the worker's jobs to the runner. Close the runner, then the worker.
func Start(o Options) *Worker {
	w := &Worker{Options: o, noting: map[read]bool{}}
	w.life, w.stop = context.WithCancel(context.Background())
	o.Jobs.Add(jobs.Job{Name: passJob, Wants: wantsPasses, Run: w.runPass, AtOnce: passesAtOnce})
	o.Jobs.Add(jobs.Job{Name: restoreJob, Wants: wantsRestores, Run: w.runRestores, Watches: machine.RestoreCols, Pending: o.Jobs.Rows.HasReminders})
	return w
}

// Close returns when the worker's goroutines have ended.
func (w *Worker) Close() {
	w.mu.Lock()
	w.stop()
	w.mu.Unlock()
	w.running.Wait()
}

// wantsPasses holds also if the marks cannot be read, so that the job reports that.
func wantsPasses(b *bucket.Bucket) bool {
	m, err := marksOf(b)
	return b.Has(bucket.FieldLifecycle) || b.Has(bucket.FieldTiering) || m.Tiered || err != nil
}

func wantsRestores(b *bucket.Bucket) bool {
	m, _ := marksOf(b)
	return m.Restores
}

func (w *Worker) walkOf(b *bucket.Bucket) (*walk, error) {
	p, err := newPlanner(b, w.Pace.Day)
	if err != nil {
		return nil, err
	}
	rows, err := w.Rows(b, machine.Cause{})
	return &walk{p, rows, b.NS()}, err
}
