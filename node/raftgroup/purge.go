package raftgroup

import (
	"bytes"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairn-storage/cairn/internal/retry"
)

// A [gapIndex] skips long runs of dead entries, but not those that are scattered among the rows. So a
// query that steps over many has its keys compacted, and the next one costs what it returns.
const (
	// A query must step over minSkipped dead rows, and over more than it reads.
	minSkipped = 1000
	// maxPurge bounds the tables that one purge rewrites, in bytes.
	maxPurge = 256 << 20
	// A purge is followed by a pause of purgeRest times its duration, and of minPurgeRest at least.
	purgeRest    = 20
	minPurgeRest = 5 * time.Second
)

// purgeIfWasteful looks at an iterator that is about to be closed.
func (h *Host) purgeIfWasteful(i *Iterator) {
	steps := i.it.Stats().ForwardStepCount
	read := steps[pebble.InterfaceCall]
	if skipped := steps[pebble.InternalIterCall] - read; skipped < max(minSkipped, read) || h.Full() || h.purging.Swap(true) {
		return
	}
	from, to := i.from, i.upper
	if i.it.Valid() {
		to = bytes.Clone(i.it.Key())
	}
	h.tasks.run(func() {
		defer h.purging.Store(false)
		began := time.Now()
		if err := h.purge(from, to); err != nil && h.ctx.Err() == nil {
			h.log.Warn("deleted metadata could not be compacted; listings may be slow", "err", err)
		}
		_ = retry.Sleep(h.ctx, max(purgeRest*time.Since(began), minPurgeRest)) // the host may close
	})
}

func (h *Host) purge(from, to []byte) error {
	if bytes.Compare(from, to) > 0 { // the iterator was moved backwards
		return nil
	}
	if size, err := h.db.EstimateDiskUsage(from, to); err != nil || size > maxPurge {
		return err
	}
	return h.db.Compact(h.ctx, from, successor(to), false)
}
