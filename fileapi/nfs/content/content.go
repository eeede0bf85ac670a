// Package content moves the bytes of files between NFS requests and blobs. It caches nothing, so any
// node may serve the next request.
package content

import (
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// parallelGets bounds the blobs that one read fetches at a time.
const parallelGets = 8

// within returns the parts of a map's extents in [off, end), with offsets relative to off.
func within(m *machine.Map, off, end uint64) (parts []machine.Extent) {
	for _, k := range m.Chunks {
		for _, e := range k.Extents {
			from, to := max(off, e.Off), min(end, e.Off+uint64(e.Len))
			if from < to {
				e.At += uint32(from - e.Off)
				e.Off, e.Len = from-off, uint32(to-from)
				parts = append(parts, e)
			}
		}
	}
	return parts
}

// fetch returns size bytes with the extents in their places. Those of a single blob are not copied.
func fetch(ctx context.Context, blobs store.Blobs, extents []machine.Extent, size int) (*store.Bytes, error) {
	if size == 0 {
		return store.NewBytes(nil, nil), nil
	}
	if len(extents) == 1 && len(extents[0].Data) == 0 && int(extents[0].Len) == size {
		return blobs.Get(ctx, extents[0].Blob, int(extents[0].At), size)
	}
	buf := arena.Get(size)
	if err := fill(ctx, blobs, extents, buf); err != nil {
		arena.Put(buf)
		return nil, err
	}
	return store.NewBytes([][]byte{buf}, func() { arena.Put(buf) }), nil
}

// fill copies extents to their offsets in buf, and zeroes the rest.
func fill(ctx context.Context, blobs store.Blobs, extents []machine.Extent, buf []byte) error {
	var gets errgroup.Group
	gets.SetLimit(parallelGets)
	var end uint64
	for _, e := range extents {
		clear(buf[end:e.Off])
		end = e.Off + uint64(e.Len)
		to := buf[e.Off:end]
		if len(e.Data) > 0 {
			copy(to, e.Data[e.At:])
			continue
		}
		gets.Go(func() error {
			b, err := blobs.Get(ctx, e.Blob, int(e.At), len(to))
			if err != nil {
				return err
			}
			defer b.Release()
			for _, part := range b.Parts() {
				to = to[copy(to, part):]
			}
			return nil
		})
	}
	clear(buf[end:])
	return gets.Wait()
}

// Stage adds data at an offset to a write. It stores a blob, unless the data fits into the command.
func Stage(ctx context.Context, blobs store.Blobs, rows *machine.Client, x *machine.Write, off uint64, data []byte) error {
	if len(data) == 0 {
		return nil
	}
	if len(data) <= machine.MaxInline {
		x.Slices = []machine.Slice{{Off: off, Len: uint32(len(data)), Data: data}}
		return nil
	}
	buf := blobs.Buffer(len(data))
	defer blobs.FreeBuffer(buf)
	copy(buf, data)
	placed, err := blobs.Put(ctx, rows.Owner(x.Ino), store.ClassStandard, buf)
	if err != nil {
		return err
	}
	x.Slices = []machine.Slice{{Off: off, Len: uint32(len(data))}}
	x.Blobs = []store.Placed{placed}
	return nil
}
