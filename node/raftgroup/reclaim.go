package raftgroup

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairn-storage/cairn/internal/retry"
)

// A deletion only adds a tombstone. Pebble frees the row when new writes push the tombstone down to it,
// and a full disk takes no writes. So a host that has been full compacts its tombstones itself.
const (
	// manyDeletions make a pass due on a disk that is no longer full, but still short.
	manyDeletions = 1000
	// maxSpans bounds a pass, so that the next one starts with the deletions made meanwhile.
	maxSpans = 32
	// maxReclaimRest bounds the pause after a pass on a full disk, which is otherwise as long as the pass.
	maxReclaimRest = time.Minute
)

// reclaimIfDue starts a pass in the background, unless one is running or resting.
func (h *Host) reclaimIfDue() {
	if !h.space.reclaimDue() || h.reclaiming.Swap(true) {
		return
	}
	h.tasks.run(func() {
		defer h.reclaiming.Store(false)
		began := time.Now()
		deletions := h.space.deletions.Swap(0)
		done, err := h.reclaim()
		if !done {
			h.space.deletions.Add(deletions)
		}
		rest := purgeRest * time.Since(began)
		switch {
		case err != nil && h.ctx.Err() == nil:
			h.log.Warn("the space of deleted metadata could not be freed; free some space on the metadata disk", "err", err)
		case h.Full():
			rest = time.Since(began)
		}
		_ = retry.Sleep(h.ctx, min(rest, maxReclaimRest)) // the host may close
	})
}

// reclaim frees the space of deleted rows, in the Raft log and in the tables. It reports whether it
// has dealt with all tombstones.
func (h *Host) reclaim() (done bool, err error) {
	h.space.setCompacting(true)
	defer h.space.setCompacting(false)
	defer h.measureTables()
	err = h.flush()
	if err != nil {
		return false, err
	}
	if h.Full() {
		for _, g := range h.running() {
			g.cutLog(g.uncutEntries() > 0)
		}
		err = h.logged(h.rlog.Shrink())
		if err != nil {
			return false, err
		}
	}
	levels, err := h.db.SSTables(pebble.WithProperties())
	if err != nil {
		return false, fmt.Errorf("list tables: %w", explainDamage(err))
	}
	spans := spansWithTombstones(levels)
	var failed error
	for _, s := range spans[:min(len(spans), maxSpans)] { // one that lacks room may follow one that makes some
		err = h.db.Compact(h.ctx, s.first, s.last, false)
		if h.ctx.Err() != nil {
			return false, h.ctx.Err()
		}
		failed = cmp.Or(failed, explainDamage(err))
	}
	return failed == nil && len(spans) <= maxSpans, failed
}

// span is an interval of keys that is compacted in one step.
type span struct {
	first, last []byte
	tombstones  float64 // an estimate
}

// spansWithTombstones divides the keys at the tables of the last level, so that each step needs little
// room. It returns the spans that have tombstones above that level, those with the most first.
func spansWithTombstones(levels [][]pebble.SSTableInfo) []span {
	bottom := len(levels) - 1
	spans := []span{{first: []byte{}}}
	for _, t := range levels[bottom] {
		spans[len(spans)-1].last = t.Largest.UserKey
		spans = append(spans, span{first: successor(t.Largest.UserKey)})
	}
	spans[len(spans)-1].last = appendGroup(nil, maxGroup)
	find := func(key []byte) int {
		i, _ := slices.BinarySearchFunc(spans, key, func(s span, key []byte) int { return bytes.Compare(s.last, key) })
		return min(i, len(spans)-1)
	}
	for _, t := range slices.Concat(levels[:bottom]...) {
		under := spans[find(t.Smallest.UserKey) : find(t.Largest.UserKey)+1]
		for i := range under {
			under[i].tombstones += float64(t.Properties.NumDeletions) / float64(len(under))
		}
	}
	spans = slices.DeleteFunc(spans, func(s span) bool { return s.tombstones == 0 })
	for i, s := range spans {
		if bytes.Compare(s.first, s.last) >= 0 { // Pebble compacts no single key
			spans[i].last = successor(s.first)
		}
	}
	slices.SortStableFunc(spans, func(a, b span) int { return cmp.Compare(b.tombstones, a.tombstones) })
	return spans
}

// checkSpace looks at the disk, and frees what deletions have left on it.
func (h *Host) checkSpace() {
	h.measureTables()
	h.space.check()
	h.reclaimIfDue()
}

func (h *Host) measureTables() {
	size, err := h.db.EstimateDiskUsage(nil, appendGroup(nil, maxGroup))
	if err == nil { // otherwise the last size stands
		h.space.setTables(size)
	}
}
