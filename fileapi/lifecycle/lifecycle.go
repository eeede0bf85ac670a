package lifecycle

import (
	"context"
	"errors"
	"time"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

// Worker moves files between tiers.
type Worker struct {
	files *catalog.Catalog
	blobs store.Blobs
	keys  *kms.Service
	rest  catalog.Rest
}

// New returns a worker. It starts nothing.
func New(files *catalog.Catalog, blobs store.Blobs, keys *kms.Service) *Worker {
	return &Worker{files: files, blobs: blobs, keys: keys, rest: retry.Sleep}
}

// Run moves files until ctx ends.
func (w *Worker) Run(ctx context.Context) {
	job := catalog.Job("tiering", func(s *catalog.Settings) bool { return s.Tiers }, nil)
	job.Run = w.step
	job.Watches = machine.LifecycleCols
	job.Delay = passDelay
	job.Claim = time.Minute // of [machine.Pass]
	w.files.Serve(ctx, job)
}

// passDelay is the least time between two looks at a filesystem.
const passDelay = 5 * time.Second

// step runs a pass that is due, and returns when the next one is.
func (w *Worker) step(ctx context.Context, run *schedule.Run) (schedule.Next, error) {
	f := catalog.Of(run.Resource)
	err := w.Pass(ctx, f, run.Token)
	if err != nil {
		return schedule.Idle, err
	}
	l, err := w.files.Rows(f).Lifecycle(ctx)
	next := l.Ended + store.Time(l.Day/24)
	switch {
	case err != nil || !l.Due(next):
		return schedule.Idle, err
	case l.Next != 0:
		return schedule.Leased(passDelay), nil
	}
	return schedule.After(max(next.Std().Sub(w.files.Now()), passDelay), "the next pass"), nil
}

// Pass goes on with a pass through a filesystem to its end, if it is time and nobody else does. So
// that those who use the cluster have the most of it, it rests after each page for as long as that
// took.
func (w *Worker) Pass(ctx context.Context, f *catalog.Filesystem, token schedule.Token) error {
	at, err := w.files.Rows(f).Lifecycle(ctx)
	if err != nil || !at.Due(store.TimeOf(w.files.Now())) {
		return err
	}
	in, err := w.files.Open(ctx, f, w.blobs, w.keys)
	if err != nil {
		return err
	}
	m := &mover{Contents: in, token: token.Inherit(at.Worker)}
	at, err = m.pass(ctx, &machine.Pass{})
	for err == nil && at.Next != 0 {
		began := time.Now()
		if at, err = m.page(ctx, at.Next); err == nil && at.Next != 0 {
			w.rest(ctx, time.Since(began))
		}
	}
	if errors.Is(err, errTurn) {
		return nil
	}
	return err
}
