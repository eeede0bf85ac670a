package volume

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	// dirtyFactor is the most space that a buffered byte takes until it is flushed: a 4 KiB
	// write becomes a page.
	dirtyFactor = machine.PageSize / (4 << 10)
	// copyRoom is left for compaction: writes take it only when there is nothing to compact.
	copyRoom = store.MaxBlob
	// spaceRetry is how often a write that waits for space checks again.
	spaceRetry = 50 * time.Millisecond
	// fullDelay is the longest pause between flushes that find no space.
	fullDelay = 2 * time.Second
	// tightPercent replaces sparsePercent when space is nearly gone.
	tightPercent = 85
)

// admission is the state by which a volume copes with a lack of space.
type admission struct {
	inFlight atomic.Int64 // bytes of the admitted writes that have not returned

	compact   chan struct{} // wakes the compactor
	tight     atomic.Uint64 // one more than the flush count at which a write asked for compaction
	compacted atomic.Uint64 // the same, of the last request that was carried out
}

// pageBytes returns the size of the pages that a write touches.
func pageBytes(off, n int64) int64 {
	return ((off+n+machine.PageSize-1)/machine.PageSize - off/machine.PageSize) * machine.PageSize
}

// admit returns when the cluster has room for a write of n bytes, which it adds to
// space.inFlight. An acknowledged write must be flushable, so this is where a volume runs
// out of space. While anything may still free space, the write waits; then the error is
// [store.KindNoSpace].
func (v *Volume) admit(ctx context.Context, n int64) error {
	s := capacity.Of(ctx, v.cfg.Store, v.family, capacity.Cached)
	for {
		others := v.space.inFlight.Add(n) - n
		if !s.Known || uint64(dirtyFactor*v.cache.dirty.used.Load()+others+n+copyRoom) <= s.Writable {
			return nil
		}
		v.mu.Lock()
		full, flushes := v.flush.full != nil, v.flush.count
		buffered := v.log.Last() > v.flush.done
		v.mu.Unlock()
		need, compacted := n, v.space.compacted.Load() > flushes
		if !compacted {
			need += copyRoom
		}
		if !full && !buffered && uint64(others+need) <= s.Writable {
			return nil // the buffers of other volumes fit into the reserve
		}
		v.space.inFlight.Add(-n)
		switch {
		case !full && (buffered || others > 0 && uint64(need) <= s.Writable):
			v.urge() // overwritten blobs are freed by the flush
		case !full && !compacted:
			v.space.tight.Store(flushes + 1)
			v.wakeCompactor()
		default:
			s = capacity.Of(ctx, v.cfg.Store, v.family, capacity.Current)
			if s.Known && s.Reclaimable == 0 && (full || s.Writable < uint64(n)) && ctx.Err() == nil {
				return v.noSpace()
			}
		}
		select {
		case <-time.After(spaceRetry):
		case <-v.lost:
			return v.served()
		case <-ctx.Done():
			return ctx.Err()
		}
		s = capacity.Of(ctx, v.cfg.Store, v.family, capacity.Cached)
	}
}

func (v *Volume) noSpace() error {
	return &store.Error{
		Op: "write to volume", Kind: store.KindNoSpace, Resource: v.branch.String(), Err: errors.New("the cluster is full"),
		Hint: "trim or delete something, or add disks; see `cairn status`",
	}
}

// short reports whether the cluster is short of space.
func (v *Volume) short(ctx context.Context) bool {
	return capacity.Of(ctx, v.cfg.Store, v.family, capacity.Cached).Short
}

func (v *Volume) wakeCompactor() {
	select {
	case v.space.compact <- struct{}{}:
	default:
	}
}

// compactForSpace copies the family's sparse blobs without waiting for the next regular
// compaction. It keeps no blob from being reclaimed: one that dies needs no copy.
func (v *Volume) compactForSpace(ctx context.Context) error {
	asked, percent := v.space.tight.Load(), sparsePercent
	// Copies need room too, so they begin before the last of it is gone.
	if asked > v.space.compacted.Load() || capacity.Of(ctx, v.cfg.Store, v.family, capacity.Cached).Writable < flushBytes {
		percent = tightPercent
	}
	defer v.space.compacted.Store(asked)
	c := copier{image: &v.image, from: make(map[store.BlobID]store.Ref), copied: v.discardIfUnused}
	for c.limit = v.pages.Most(); ; c.limit /= 2 { // a smaller copy may still fit
		if err := c.sparseBelow(ctx, percent); !store.Is(err, store.KindNoSpace) || c.limit <= machine.ChunkPages/4 {
			return err
		}
	}
}

// discardIfUnused frees a copy whose pages were all overwritten while it was made, which
// would otherwise be an orphan for a day. A flush frees a new blob that none of its runs
// name, and rejects a blob that is or was in the page map.
func (v *Volume) discardIfUnused(ctx context.Context, blob store.Placed) {
	for range maxMoved {
		v.mu.Lock()
		done := v.flush.done
		v.mu.Unlock()
		_, err := v.rows.Flush(ctx, v.family, &machine.Flush{
			Branch: v.branch, Epoch: v.epoch, From: done, Upto: done, Partial: true, Blobs: []store.Placed{blob},
		})
		if store.ReasonOf(err) != machine.ReasonGap { // another flush came between
			return
		}
		retry.Sleep(ctx, spaceRetry)
	}
}

// flushFailed notes whether the last flush failed for lack of space, and reports it.
func (v *Volume) flushFailed(err error) (full bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.flush.full = nil; !store.Is(err, store.KindNoSpace) {
		return false
	}
	v.flush.full = err
	close(v.flush.moved)
	v.flush.moved = make(chan struct{})
	return true
}

// punchAhead applies the holes of all buffered layers to the page map, when the oldest
// layer cannot be flushed for lack of space. Otherwise a trim would wait for the very space
// that it frees. Each layer is still flushed whole later, so pages that an older layer
// writes over a hole are punched again. The state machine rejects holes beyond a pending
// snapshot. It reports whether it punched any; what fails is tried again after the next flush.
func (v *Volume) punchAhead(ctx context.Context) (punched bool) {
	v.mu.Lock()
	v.cutLocked(v.log.Last())
	var layers []*layer
	for _, l := range v.mu.layers {
		if l.upto != 0 && !l.punched && (v.flush.hold == 0 || l.upto <= v.flush.hold) {
			layers = append(layers, l)
		}
	}
	v.mu.Unlock()
	for _, l := range layers {
		var holes []step
		for _, s := range plan(l.Layer, l.aged) {
			if s.how == zeroed {
				holes = append(holes, s)
			}
		}
		b, err := v.commitParts(ctx, l, holes, nil, new(int64))
		if err == nil && len(b.chunks) > 0 {
			err = v.commitPart(ctx, l, b)
		}
		if err != nil {
			break
		}
		l.punched, punched = true, punched || len(holes) > 0
	}
	return punched
}

// pageSpan identifies a blob of a layer's flush by its pages.
type pageSpan struct {
	first, end int64
	pages      int
}

func (x *blob) span() pageSpan {
	last := x.steps[len(x.steps)-1]
	return pageSpan{x.steps[0].page, last.page + last.pages, x.pages}
}
