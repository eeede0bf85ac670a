package lifecycle

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// Worker moves files between tiers.
type Worker struct {
	files *catalog.Catalog
	blobs store.Blobs
	keys  *kms.Service
	id    uint64
	rest  catalog.Rest
}

// New returns a worker. It starts nothing.
func New(files *catalog.Catalog, blobs store.Blobs, keys *kms.Service) *Worker {
	return &Worker{files: files, blobs: blobs, keys: keys, id: rand.Uint64(), rest: retry.Sleep}
}

// Run moves files until ctx ends.
func (w *Worker) Run(ctx context.Context) {
	w.files.Attend(ctx, "moving files between tiers", func(s *catalog.Settings) bool { return s.Tiers }, w.Pass, w.rest)
}

// Pass goes on with a pass through a filesystem to its end, if it is time and nobody else does. So
// that those who use the cluster have the most of it, it rests after each page for as long as that
// took.
func (w *Worker) Pass(ctx context.Context, f *catalog.Filesystem) error {
	at, err := w.files.Rows(f).Lifecycle(ctx)
	if err != nil || !at.Due(store.TimeOf(w.files.Now())) {
		return err
	}
	in, err := w.files.Open(ctx, f, w.blobs, w.keys)
	if err != nil {
		return err
	}
	m := &mover{Contents: in, id: w.id}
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
