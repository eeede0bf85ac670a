package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// truncate gives a file a size. What is cut away is gone: a file that grows again
// has zeroes there. If there are too many chunks to cut, the file becomes shorter
// by those of one step, and the caller repeats the command.
func (c *change) truncate(x *inode, size uint64) error {
	if err := c.alterData(x); err != nil {
		return err
	}
	if size < x.Size {
		last := uint32((x.Size - 1) / ChunkSize)
		chunks, more, err := c.chunks(&x.inodeRec, uint32(size/ChunkSize), last, stepChunks)
		if more {
			size = uint64(last-stepChunks+1) * ChunkSize
			chunks, _, err = c.chunks(&x.inodeRec, last-stepChunks+1, last, stepChunks)
		}
		if err != nil {
			return err
		}
		if err := c.data.cut(x, chunks, size, x.Size); err != nil {
			return err
		}
	}
	x.Size = size
	return nil
}

// Punch makes a stretch of a file a hole: fallocate's PUNCH_HOLE, and ZERO_RANGE.
type Punch struct {
	Caller
	Ino Ino
	Off uint64
	Len uint64
	// Extend makes the file as long as the stretch reaches.
	Extend bool
}

func (x *Punch) wire(c *wire.Coder) {
	x.Caller.wire(c)
	wire.Uvarint(c, &x.Ino)
	wire.Uvarint(c, &x.Off)
	wire.Uvarint(c, &x.Len)
	c.Bool(&x.Extend)
}

// Reached tells how far a command came that may need several.
type Reached struct {
	Attr
	Off uint64
}

func (r *Reached) wire(c *wire.Coder) {
	r.Attr.wire(c)
	wire.Uvarint(c, &r.Off)
}

func (x *Punch) apply(c *change) (wirer, error) {
	n, err := c.file(x.Ino)
	if err != nil {
		return nil, err
	}
	end := x.Off + x.Len
	if x.Len == 0 || end < x.Off {
		return nil, refuse(store.KindInvalid, ReasonArgument, "%d bytes from %d on", x.Len, x.Off)
	}
	if end > MaxSize {
		return nil, tooBig(x.Ino, end)
	}
	if err := c.alterData(n); err != nil {
		return nil, err
	}
	chunks, more, err := c.chunks(&n.inodeRec, uint32(x.Off/ChunkSize), uint32((end-1)/ChunkSize), stepChunks)
	if err != nil {
		return nil, err
	}
	if more {
		end = uint64(chunks[len(chunks)-1]+1) * ChunkSize
	}
	if err := c.data.cut(n, chunks, x.Off, end); err != nil {
		return nil, err
	}
	if x.Extend {
		n.Size = max(n.Size, end)
	}
	c.dropPrivileges(n)
	return &Reached{n.Attr, end}, nil
}
