package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Shift takes a stretch out of a file, or makes room for one, and moves all behind
// it: fallocate's COLLAPSE_RANGE and INSERT_RANGE. No data is copied. Offset and
// length are multiples of ShiftUnit.
type Shift struct {
	Caller
	Ino    Ino
	Off    uint64
	Len    uint64
	Insert bool
}

func (x *Shift) wire(c *wire.Coder) {
	x.Caller.wire(c)
	wire.Uvarint(c, &x.Ino)
	wire.Uvarint(c, &x.Off)
	wire.Uvarint(c, &x.Len)
	c.Bool(&x.Insert)
}

func (x *Shift) apply(c *change) (wirer, error) {
	n, err := c.file(x.Ino)
	if err != nil {
		return nil, err
	}
	if err := x.check(n); err != nil {
		return nil, err
	}
	if err := c.alterData(n); err != nil {
		return nil, err
	}
	chunks, more, err := c.chunks(&n.inodeRec, uint32(x.Off/ChunkSize), uint32((n.Size-1)/ChunkSize), stepChunks)
	if err != nil {
		return nil, err
	}
	if more {
		return nil, hinted(refuse(store.KindInvalid, ReasonSupport, "%v", x.Ino), "at most 16 GiB can be moved")
	}
	from, to := x.Off+x.Len, x.Off
	if x.Insert {
		from, to = x.Off, x.Off+x.Len
	}
	moved, err := c.data.pieces(n, chunks, from, n.Size)
	if err != nil {
		return nil, err
	}
	if err := c.data.cut(n, chunks, x.Off, n.Size); err != nil {
		return nil, err
	}
	for _, p := range moved {
		p.off = p.off - from + to
		if err := c.data.lay(n, p); err != nil {
			return nil, err
		}
	}
	n.Size = n.Size - from + to
	c.dropPrivileges(n)
	return &n.Attr, nil
}

func (x *Shift) check(n *inode) error {
	end := x.Off + x.Len
	switch {
	case x.Len == 0 || (x.Off|x.Len)%ShiftUnit != 0 || end < x.Off:
		return refuse(store.KindInvalid, ReasonArgument, "%d bytes from %d on", x.Len, x.Off)
	case x.Insert && x.Off >= n.Size, !x.Insert && end >= n.Size:
		return refuse(store.KindInvalid, ReasonArgument, "the stretch reaches the end of %v", x.Ino)
	case x.Insert && (x.Len > MaxSize || n.Size+x.Len > MaxSize):
		return tooBig(x.Ino, n.Size+x.Len)
	}
	return nil
}

// Copy makes a stretch of a file the same as one of another, or of itself, without
// copying the data: copy_file_range, and cloning. Holes are copied as such. At most
// MaxCopy bytes are copied, and none from behind the source's end. The source may be in a
// snapshot.
type Copy struct {
	Caller
	From    Ino
	FromOff uint64
	To      Ino
	ToOff   uint64
	Len     uint64
}

func (x *Copy) wire(c *wire.Coder) {
	x.Caller.wire(c)
	wire.Uvarint(c, &x.From)
	wire.Uvarint(c, &x.FromOff)
	wire.Uvarint(c, &x.To)
	wire.Uvarint(c, &x.ToOff)
	wire.Uvarint(c, &x.Len)
}

// Copied is what a Copy returns: the target, and how many bytes were copied.
type Copied struct {
	Attr
	Len uint64
}

func (r *Copied) wire(c *wire.Coder) {
	r.Attr.wire(c)
	wire.Uvarint(c, &r.Len)
}

func (x *Copy) apply(c *change) (wirer, error) {
	from, err := c.source(x.From)
	if err != nil {
		return nil, err
	}
	to, err := c.file(x.To)
	if err != nil {
		return nil, err
	}
	if x.FromOff >= from.Size || x.Len == 0 {
		return &Copied{Attr: to.Attr}, nil
	}
	n := min(x.Len, from.Size-x.FromOff, MaxCopy)
	switch {
	case from == to && x.FromOff < x.ToOff+n && x.ToOff < x.FromOff+n:
		return nil, refuse(store.KindInvalid, ReasonArgument, "a copy over itself in %v", x.From)
	case x.ToOff > MaxSize || x.ToOff+n > MaxSize:
		return nil, tooBig(x.To, x.ToOff)
	}
	if err := c.alterData(to); err != nil {
		return nil, err
	}
	if err := x.copy(c, from, to, n); err != nil {
		return nil, err
	}
	to.Size = max(to.Size, x.ToOff+n)
	c.dropPrivileges(to)
	return &Copied{to.Attr, n}, nil
}

func (x *Copy) copy(c *change, from, to *inode, n uint64) error {
	chunks, _, err := c.of(from).chunks(&from.inodeRec, uint32(x.FromOff/ChunkSize), uint32((x.FromOff+n-1)/ChunkSize), stepChunks)
	if err != nil {
		return err
	}
	pieces, err := c.data.pieces(from, chunks, x.FromOff, x.FromOff+n)
	if err != nil {
		return err
	}
	chunks, _, err = c.chunks(&to.inodeRec, uint32(x.ToOff/ChunkSize), uint32((x.ToOff+n-1)/ChunkSize), stepChunks)
	if err != nil {
		return err
	}
	if err := c.data.cut(to, chunks, x.ToOff, x.ToOff+n); err != nil {
		return err
	}
	for _, p := range pieces {
		p.off = p.off - x.FromOff + x.ToOff
		if err := c.data.lay(to, p); err != nil {
			return err
		}
	}
	return nil
}
