package volume

import (
	"context"
	"iter"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
)

const (
	holeFlags = nbd.ExtentHole | nbd.ExtentZero
	// windowBlocks is how many blocks are compared with a snapshot at a time: 1 GiB.
	windowBlocks = 2048
)

// Extents describes n bytes at off: which are holes or, with since, in which blocks
// of 512 KiB anything was written since that snapshot of the same lineage. It keeps to
// the contract of [nbd.Export]; neighbours may have the same flags.
func (v *Volume) Extents(ctx context.Context, since *machine.Target, off, n int64) iter.Seq2[nbd.Extent, error] {
	return func(yield func(nbd.Extent, error) bool) {
		err := v.sure(ctx)
		if err == nil && since != nil {
			err = v.completed(ctx, since)
		}
		if err != nil {
			yield(nbd.Extent{}, err)
			return
		}
		v.extents(ctx, since, off, n, yield)
	}
}

// completed flushes the volume if the snapshot waits for that.
func (v *Volume) completed(ctx context.Context, t *machine.Target) error {
	s, err := v.rows.Snapshot(ctx, v.family, t.Snapshot)
	if err == nil && s.State == machine.SnapshotPending && s.Branch == v.branch {
		err = v.flushTo(ctx, v.log.Last())
	}
	return err
}

// Extents is described at [Volume.Extents].
func (v *View) Extents(ctx context.Context, since *machine.Target, off, n int64) iter.Seq2[nbd.Extent, error] {
	return func(yield func(nbd.Extent, error) bool) { v.extents(ctx, since, off, n, yield) }
}

func (m *image) extents(ctx context.Context, since *machine.Target, off, n int64, yield func(nbd.Extent, error) bool) {
	describe := m.allocated
	if since != nil {
		describe = func(ctx context.Context, from, to int64) ([]nbd.Extent, error) {
			return m.changed(ctx, *since, from, to)
		}
	}
	for end := off + n; off < end; {
		some, err := describe(ctx, off, end)
		if err != nil {
			yield(nbd.Extent{}, err)
			return
		}
		for _, e := range some {
			if !yield(e, nil) {
				return
			}
			off += e.Length
		}
	}
}

// allocated describes the bytes from the given one on, some of them at least.
func (m *image) allocated(ctx context.Context, from, to int64) (out []nbd.Extent, err error) {
	const window = rowsAhead * machine.ChunkSize
	to = min(to, (from/window+1)*window)
	r := reads.Get().(*read)
	defer func() {
		r.reset()
		reads.Put(r)
	}()
	for {
		if m.resolve(r, from, int(to-from), false); r.missing < 0 {
			break
		}
		if hole, err := m.hole(ctx, from); err != nil || hole >= window {
			return []nbd.Extent{{Length: hole, Flags: holeFlags}}, err
		}
		if err := m.fetch(ctx, uint32(r.missing)); err != nil {
			return nil, err
		}
	}
	for i := range r.pieces {
		x := &r.pieces[i]
		e := nbd.Extent{Length: int64(x.n)}
		if x.rec == nil && x.ref.Len == 0 {
			e.Flags = holeFlags
		}
		if n := len(out) - 1; n >= 0 && out[n].Flags == e.Flags {
			out[n].Length += e.Length
		} else {
			out = append(out, e)
		}
	}
	return out, nil
}

// hole returns how many bytes from the given one on have surely nothing. It looks at
// the layers first: what is flushed meanwhile is in the rows then.
func (m *image) hole(ctx context.Context, from int64) (int64, error) {
	m.mu.Lock()
	next := int64(1) << 62
	for _, l := range m.mu.layers {
		if p, ok := first(l.Layer, from); ok {
			next = min(next, p.Off)
		}
	}
	m.mu.Unlock()
	block, err := m.nextBlock(ctx, from/machine.BlockSize)
	return max(min(next, block*machine.BlockSize)-from, 0), err
}

// nextBlock returns the first block at or behind the given one that may have data, by
// the rows; if there is none, the end.
func (m *image) nextBlock(ctx context.Context, from int64) (int64, error) {
	p, err := m.rows.Blocks(ctx, m.family, m.target, uint32(from), 1)
	switch {
	case err != nil:
		return from, err
	case len(p.Blocks) > 0:
		return int64(p.Blocks[0].Index), nil
	case p.More:
		return int64(p.Next), nil
	}
	return int64(p.Size) << 30 / machine.BlockSize, nil
}

// changed says which blocks differ from a snapshot.
func (m *image) changed(ctx context.Context, since machine.Target, from, to int64) (out []nbd.Extent, err error) {
	base := from / machine.BlockSize
	to = min(to, (base+windowBlocks)*machine.BlockSize)
	var changed [windowBlocks]bool
	m.mu.Lock()
	for _, l := range m.mu.layers {
		for p := range l.Pieces(from, to) {
			for b := p.Off / machine.BlockSize; b <= (p.End-1)/machine.BlockSize; b++ {
				changed[b-base] = true
			}
		}
	}
	m.mu.Unlock()
	for next, more := uint32(base), true; more && int64(next) < base+windowBlocks; {
		p, err := m.rows.ChangedBlocks(ctx, m.family, since, m.target, next, windowBlocks)
		if err != nil {
			return nil, err
		}
		for _, b := range p.Blocks {
			if i := int64(b.Index) - base; i < windowBlocks {
				changed[i] = true
			}
		}
		next, more = p.Next, p.More
	}
	for at := from; at < to; {
		end := min((at/machine.BlockSize+1)*machine.BlockSize, to)
		e := nbd.Extent{Length: end - at}
		if changed[at/machine.BlockSize-base] {
			e.Flags = nbd.ExtentChanged
		}
		out = append(out, e)
		at = end
	}
	return out, nil
}
