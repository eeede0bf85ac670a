package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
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

func (x *Shift) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Ino)
	wire.Uvarint(c, &x.Off)
	wire.Uvarint(c, &x.Len)
	c.Bool(&x.Insert)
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

func (x *Copy) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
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

func (r *Copied) Wire(c *wire.Coder) {
	r.Attr.Wire(c)
	wire.Uvarint(c, &r.Len)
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

func (x *Punch) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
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

func (r *Reached) Wire(c *wire.Coder) {
	r.Attr.Wire(c)
	wire.Uvarint(c, &r.Off)
}
