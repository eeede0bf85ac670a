package compaction

import (
	"context"
	"errors"
	"time"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

const (
	// passDelay is how long a change may wait for a pass.
	passDelay = 5 * time.Second
	// stallTimeout is how long a claim must go without renewal before it is taken over.
	stallTimeout = 10 * time.Second
)

// Worker compacts filesystems. Its methods may be called concurrently for different filesystems.
type Worker struct {
	files *catalog.Catalog
	blobs store.Blobs
	keys  *kms.Service
}

// otherClaim is what a worker remembers of another worker's claim.
type otherClaim struct {
	round uint64
	since time.Time // when that round was first seen
}

// New returns a worker. It starts nothing.
func New(files *catalog.Catalog, blobs store.Blobs, keys *kms.Service) *Worker {
	return &Worker{files: files, blobs: blobs, keys: keys}
}

// Run compacts all filesystems until ctx ends.
func (w *Worker) Run(ctx context.Context) {
	job := catalog.Job("compaction", nil, nil)
	job.Watches = store.AllCols
	job.Delay = passDelay
	job.Run = func(ctx context.Context, run *schedule.Run) (schedule.Next, error) {
		switch err := w.tryPass(ctx, run); {
		case errors.Is(err, errClaimed):
			return schedule.Leased(passDelay), nil
		case store.ReasonOf(err) == machine.ReasonDeleted:
			return schedule.Idle, nil
		default: // a claim is a change, so passes follow each other until the backlog is empty
			return schedule.Idle, err
		}
	}
	w.files.Serve(ctx, job)
}

// tryPass works off the backlog of a filesystem, unless another worker is at it.
func (w *Worker) tryPass(ctx context.Context, run *schedule.Run) error {
	f := catalog.Of(run.Resource)
	rows := w.files.Rows(f)
	backlog, err := rows.Backlog(ctx)
	if err != nil || backlog.Empty() {
		return err
	}
	if backlog.Worker != 0 && !run.Token.SameScheduler(schedule.Token(backlog.Worker)) {
		other, _ := run.Memo.(otherClaim)
		if other.round != backlog.Round {
			other = otherClaim{backlog.Round, time.Now()}
			run.Memo = other
		}
		if time.Since(other.since) < stallTimeout {
			return errClaimed
		}
	}
	settings, err := f.Settings()
	if err != nil {
		return err
	}
	p := &pass{Worker: w, token: uint64(run.Token), fs: f, rows: rows, encrypted: settings.Encryption != nil}
	if err := p.claim(ctx, backlog.Round); err != nil {
		return err
	}
	err = p.run(ctx, backlog)
	run.Progressed = p.progress
	// A claim that is not released stalls, and is taken over.
	_, _ = rows.ClaimCompaction(ctx, &machine.ClaimCompaction{Worker: p.token, Release: true})
	return err
}
