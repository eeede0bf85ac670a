package volume

import (
	"context"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/volume/guestfs"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/store"
)

// demandOf finds out what a write may ask of the reserve.
func (v *Volume) demandOf(ctx context.Context, p []byte, off int64, s capacity.Space) (d demand, err error) {
	d.reserve = int64(s.Reserve)
	d.pods = v.key().pods
	layout, err := v.space.layout.get(ctx, v.space.headWrites.Load(), v.readLayout)
	if err != nil {
		return d, err
	}
	d.growth, err = v.growth(ctx, off, int64(len(p)))
	if err != nil {
		return d, err
	}
	switch kind := layout.Classify(p, off); {
	case kind == guestfs.Journal:
		d.purpose = journalWrite
	case kind == guestfs.Metadata:
		d.purpose = metadataWrite
	case s.Writable == 0 && !s.Short: // the metadata disks are full, and reclaiming does not help those
	case d.growth == 0:
		d.purpose = overwrite
	case d.growth <= smallBytes:
		d.purpose = smallWrite
	}
	if d.purpose == overwrite || d.purpose == smallWrite {
		d.retained, err = v.space.retained.get(ctx, v.Stats().Flushes, v.readRetained)
	}
	return d, err
}

// readLayout looks for a filesystem. A damaged superblock must not fail writes to other pages.
func (v *Volume) readLayout(ctx context.Context) (guestfs.Layout, error) {
	layout, err := guestfs.Detect(func(off, n int64) ([]byte, error) {
		p := make([]byte, n)
		_, err := v.read(ctx, p, off, new(nbd.Holes), false)
		return p, err
	}, v.Size())
	if store.Is(err, store.KindCorrupt) {
		return guestfs.Layout{}, nil
	}
	return layout, err
}

// readRetained returns [demand.retained].
func (v *Volume) readRetained(ctx context.Context) (int64, error) {
	t, err := v.rows.Volume(ctx, v.family, v.branch)
	if err != nil {
		return 0, err
	}
	return t.Volume.Used() - t.Volume.Referenced(), nil
}

// growth returns the size of the pages that a write touches and that hold no data.
func (v *Volume) growth(ctx context.Context, off, n int64) (bytes int64, _ error) {
	const page = machine.PageSize
	at := off / page * page
	for end := at + pageBytes(off, n); at < end; {
		extents, err := v.allocated(ctx, at, end)
		if err != nil {
			return 0, err
		}
		for _, e := range extents {
			next := min(at+e.Length, end)
			if e.Flags == holeFlags {
				bytes += max(next/page-(at+page-1)/page, 0) * page
			}
			at = next
		}
	}
	return bytes, nil
}

// memo caches a value until a counter has grown. One caller at a time loads it.
type memo[T any] struct {
	turn  chan struct{} // has room for one; guards the rest
	next  uint64        // the lowest count for which value is too old
	value T
}

func newMemo[T any]() *memo[T] { return &memo[T]{turn: make(chan struct{}, 1)} }

func (m *memo[T]) get(ctx context.Context, count uint64, load func(context.Context) (T, error)) (T, error) {
	select {
	case m.turn <- struct{}{}:
		defer func() { <-m.turn }()
	case <-ctx.Done():
		return *new(T), ctx.Err()
	}
	if count >= m.next {
		value, err := load(ctx)
		if err != nil {
			return value, err
		}
		m.value = value
		m.next = count + 1
	}
	return m.value, nil
}
