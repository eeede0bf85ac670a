package compaction

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	// pollGap limits how often a process polls, however many filesystems there are.
	pollGap = 10 * time.Millisecond
	// stallTimeout is how long a claim must go without renewal before it is taken over.
	stallTimeout = 10 * time.Second
	// The wait after a failed pass doubles from minBackoff to maxBackoff.
	minBackoff = 5 * time.Second
	maxBackoff = time.Minute
)

// Worker compacts filesystems. Its methods may be called concurrently for different filesystems.
type Worker struct {
	files *catalog.Catalog
	blobs store.Blobs
	keys  *kms.Service
	id    uint64

	pending sync.Map // store.NS to *pending, for the filesystems that have a backlog
}

// pending is what a worker remembers between the passes over one filesystem.
type pending struct {
	round   uint64    // last seen under another worker's claim
	since   time.Time // when it was first seen
	backoff retry.Backoff
	retry   time.Time // no pass begins before it
}

// New returns a worker. It starts nothing.
func New(files *catalog.Catalog, blobs store.Blobs, keys *kms.Service) *Worker {
	return &Worker{files: files, blobs: blobs, keys: keys, id: rand.Uint64() | 1}
}

// Run compacts all filesystems until ctx ends.
func (w *Worker) Run(ctx context.Context) {
	var polled atomic.Int64
	all := func(*catalog.Settings) bool {
		polled.Add(1)
		return true
	}
	w.files.Attend(ctx, "compaction", all, w.Pass, func(ctx context.Context, usual time.Duration) error {
		return retry.Sleep(ctx, max(usual/2, time.Duration(polled.Swap(0))*pollGap))
	})
}

// Pass works off the backlog of a filesystem, unless another worker is at it or the last pass
// failed a short while ago.
func (w *Worker) Pass(ctx context.Context, f *catalog.Filesystem) error {
	v, _ := w.pending.LoadOrStore(f.NS, &pending{backoff: retry.Exponential(minBackoff, maxBackoff)})
	state := v.(*pending)
	if time.Now().Before(state.retry) {
		return nil
	}
	switch err := w.tryPass(ctx, f, state); {
	case err == nil, errors.Is(err, errClaimed):
		state.backoff.Reset()
	case store.ReasonOf(err) == machine.ReasonDeleted:
		w.pending.Delete(f.NS)
	default:
		state.retry = time.Now().Add(state.backoff.Next())
		return err
	}
	return nil
}

func (w *Worker) tryPass(ctx context.Context, f *catalog.Filesystem, state *pending) error {
	rows := w.files.Rows(f)
	backlog, err := rows.Backlog(ctx)
	if err != nil {
		return err
	}
	if backlog.Empty() {
		w.pending.Delete(f.NS)
		return nil
	}
	if backlog.Worker != 0 && backlog.Worker != w.id {
		if state.round != backlog.Round {
			state.round, state.since = backlog.Round, time.Now()
		}
		if time.Since(state.since) < stallTimeout {
			return errClaimed
		}
	}
	settings, err := f.Settings()
	if err != nil {
		return err
	}
	p := &pass{Worker: w, fs: f, rows: rows, encrypted: settings.Encryption != nil}
	if err := p.claim(ctx, backlog.Round); err != nil {
		return err
	}
	if err = p.run(ctx, backlog); p.progress {
		state.backoff.Reset()
	}
	// A claim that is not released stalls, and is taken over.
	_, _ = rows.ClaimCompaction(ctx, &machine.ClaimCompaction{Worker: w.id, Release: true})
	return err
}
