package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyCompact(x *machine.Compact, c *change) (machine.Wirer, error) {
	return nil, layChunkCopy(&x.ChunkCopy, c)
}

// layChunkCopy puts the copies in their places, if the chunk is still as it was read.
func layChunkCopy(x *machine.ChunkCopy, c *change) error {
	n, err := c.file(x.Ino)
	if err != nil {
		return err
	}
	k, err := c.data.chunk(n, x.Chunk)
	if err != nil {
		return err
	}
	if k.version != x.Version || k.was == nil {
		return machine.Refuse(store.KindConflict, machine.ReasonVersion, "%v chunk %d", x.Ino, x.Chunk)
	}
	// The row needs a version of its own, but attributes and data do not change.
	n.Version++
	n.changed, n.altered = true, true
	c.data.placed = x.Blobs
	for i := range x.Slices {
		s := &x.Slices[i]
		p, err := slicePiece(s, x.Blobs, x.Home)
		if err != nil {
			return err
		}
		p.off = s.Off
		if s.Off/machine.ChunkSize != uint64(x.Chunk) || s.Off%machine.ChunkSize+uint64(p.len) > machine.ChunkSize {
			return machine.Refuse(store.KindInvalid, machine.ReasonArgument, "%d bytes from %d on, in chunk %d", p.len, s.Off, x.Chunk)
		}
		if err := c.data.lay(n, p); err != nil {
			return err
		}
	}
	return nil
}
