package raftgroup

import (
	"bytes"
	"sync"

	"github.com/cockroachdb/pebble/v2"
)

// minGap is how many dead entries in a row an iterator must step over before it records a gap.
const minGap = 32

// gapIndex remembers where a group has long runs of dead entries, so that iterators seek past them.
// Pebble keeps deleted and overwritten rows until a compaction meets them, and steps over each. A
// queue that is consumed from its head would otherwise cost the square of its length.
//
// The index is a cache: a gap has no row, so no result depends on which gaps a replica knows.
// That holds for every snapshot because of two rules. A row is taken out of the gaps before it
// is committed, and a gap is added only after the deletions that made it are committed.
type gapIndex struct {
	mu        sync.Mutex
	gaps      gapSet
	frozen    *gapSet // a clone of gaps; nil if they have changed since
	written   writeLog
	committed int64 // the position in written up to which all rows are committed
	suspended bool  // the rows are being replaced
}

// gapView is what one reader knows of the gaps. The zero value knows none and records none.
type gapView struct {
	index *gapIndex
	known *gapSet
	since int64   // the reader sees all rows before this position of the write log
	batch *gapSet // of a transaction: gaps that depend on its uncommitted batch
}

// suspend forgets all gaps, and records none until resume. Call it before rows are written
// other than by a [Txn].
func (x *gapIndex) suspend() { x.reset(true) }

// resume starts anew with the rows as they are now.
func (x *gapIndex) resume() { x.reset(false) }

func (x *gapIndex) reset(suspended bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.gaps, x.frozen, x.suspended = gapSet{}, nil, suspended
	x.written.forget()
	x.committed = x.written.end()
}

// snapshot returns the committed rows, and the gaps in them.
func (x *gapIndex) snapshot(db *pebble.DB) (*pebble.Snapshot, gapView) {
	x.mu.Lock()
	defer x.mu.Unlock()
	return db.NewSnapshot(), x.viewLocked()
}

// view returns the gaps for an iterator of the batch that is being applied.
func (x *gapIndex) view(batch *gapSet) gapView {
	x.mu.Lock()
	defer x.mu.Unlock()
	v := x.viewLocked()
	v.batch = batch
	return v
}

func (x *gapIndex) viewLocked() gapView {
	if x.suspended {
		return gapView{}
	}
	if x.frozen == nil {
		x.frozen = x.gaps.clone()
	}
	return gapView{index: x, known: x.frozen, since: x.committed}
}

// put must be called before a row is written to the batch.
func (x *gapIndex) put(key []byte, batch *gapSet) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.written.add(key)
	batch.split(key, x.committed)
	if x.gaps.split(key, x.committed) {
		x.frozen = nil
	}
}

// deleted extends the gaps that adjoin a deleted row. Otherwise a row that comes and goes, such as
// a lock, would cost an iterator all its earlier lives each time.
func (x *gapIndex) deleted(key []byte, batch *gapSet) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.gaps.size+batch.size == 0 {
		return
	}
	next := successor(key)
	if x.gaps.touching(key, next) != nil || batch.touching(key, next) != nil {
		batch.add(next[:len(key)], next, 2, x.committed)
	}
}

// commit must be called after the batch was committed.
func (x *gapIndex) commit(batch *gapSet) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.committed = x.written.end()
	x.mergeLocked(batch)
}

func (x *gapIndex) mergeLocked(found *gapSet) {
	for _, g := range found.all() {
		x.gaps.add(g.lo, g.hi, g.dead, x.committed)
		x.frozen = nil
	}
}

// after returns the first gap that contains key or follows it, or nil.
func (v *gapView) after(key []byte) *gap {
	if v.index == nil {
		return nil
	}
	first := v.known.after(key)
	if v.batch == nil {
		return first
	}
	other := v.batch.after(key)
	if first == nil || other != nil && bytes.Compare(other.lo, first.lo) < 0 {
		return other
	}
	return first
}

// record notes that the reader found no row from lo to hi. A query's gap loses the rows that were
// written since its snapshot, and is dropped if those are no longer known.
func (v *gapView) record(lo, hi []byte, dead int) {
	if v.index == nil {
		return
	}
	lo, hi = bytes.Clone(lo), bytes.Clone(hi)
	if v.batch != nil {
		v.batch.add(lo, hi, dead, v.since)
		return
	}
	var found gapSet
	found.add(lo, hi, dead, v.since)
	x := v.index
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.written.replay(v.since, func(key []byte) { found.split(key, v.since) }) {
		x.mergeLocked(&found)
	}
}
