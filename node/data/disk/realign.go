package disk

import (
	"context"
	"errors"
	"maps"

	"github.com/cockroachdb/pebble/v2"
)

// Realign forgets what a disk may have learned from a map that a recovery has discarded: the cursors
// of fills, and fences above the generation of their placement group. gen returns that generation,
// or 0 for a group that does not exist, from a map that was read linearizably after the disk was
// opened. Realign is durable on return and may be repeated.
func (d *Disk) Realign(ctx context.Context, gen func(pg uint32) uint32) error {
	if err := d.beginBatch(ctx, "realign disk", 0); err != nil {
		return err
	}
	defer d.end()
	d.fences.raise.Lock()
	defer d.fences.raise.Unlock()
	lowered := d.fences.above(gen)
	err := d.removeRows(func(b *pebble.Batch) ([]heldShard, error) {
		err := b.DeleteRange([]byte{rowCursor}, []byte{rowCursor + 1}, nil)
		for pg, to := range lowered {
			err = errors.Join(err, b.Set(fenceKey(pg), encodeU32s(to), nil))
		}
		return nil, err
	})
	if err != nil {
		return err
	}
	d.fences.mu.Lock()
	defer d.fences.mu.Unlock()
	maps.Copy(d.fences.m, lowered)
	return nil
}

// above returns the fences that are too high, each with its right value. A generation that the
// disk has heard of since it was opened is of the present map, even if gen does not know it yet.
func (f *fences) above(gen func(pg uint32) uint32) map[uint32]uint32 {
	f.mu.RLock()
	defer f.mu.RUnlock()
	lowered := map[uint32]uint32{}
	for pg, fence := range f.m {
		if highest := max(gen(pg), f.newest[pg]); fence > highest {
			lowered[pg] = highest
		}
	}
	return lowered
}
