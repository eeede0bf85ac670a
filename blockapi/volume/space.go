package volume

import (
	"context"
	"errors"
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

// pageBytes returns the size of the pages that a write touches.
func pageBytes(off, n int64) int64 {
	return ((off+n+machine.PageSize-1)/machine.PageSize - off/machine.PageSize) * machine.PageSize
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
	tight := v.space.tight.asked.Load()
	thorough := v.space.thorough.asked.Load()
	s := capacity.Of(ctx, v.cfg.Store, v.family, capacity.Cached)
	percent := sparsePercent
	// Copies need room too, so they begin before the last of it is gone.
	if tight > v.space.tight.done.Load() || s.Writable < flushBytes {
		percent = tightPercent
	}
	c := copier{image: &v.image, from: make(map[store.BlobID]store.Ref), copied: v.discardIfUnused}
	err := c.sparseThatFit(ctx, percent)
	v.space.tight.done.Store(tight)
	if thorough <= v.space.thorough.done.Load() {
		return err
	}
	// Dense blobs are expensive to copy, so this stops when waiting writes have room.
	c.enough = int(s.Reserve/4/machine.PageSize) + 1
	c.room = int((s.WithReserve+s.Reclaimable)/machine.PageSize) + 1
	for _, percent := range []int{90, 95, 100} {
		if err == nil {
			err = c.sparseThatFit(ctx, percent)
		}
	}
	switch {
	case err == nil && c.hasEnough(), store.Is(err, store.KindUnavailable), store.Is(err, store.KindTimeout):
		v.space.thorough.asked.Store(0) // there may be more; a write that still waits asks again
	default:
		v.space.thorough.done.Store(thorough)
	}
	return err
}

// sparseThatFit is sparseBelow with smaller copies if large ones find no space.
func (c *copier) sparseThatFit(ctx context.Context, percent int) error {
	freed := c.freed
	for c.limit = c.pages.Most(); ; c.limit /= 2 {
		c.freed = freed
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
	v.flush.full = nil
	if !store.Is(err, store.KindNoSpace) {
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
