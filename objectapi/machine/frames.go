package machine

import (
	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/store"
)

// bodyFramed is set in the kind of a body that has frames behind it.
const bodyFramed = 0x40

// frames writes the frames of a body's blobs, or that of the bytes in its row. How many
// there are is known from those.
func (e *encoder) frames(fs []frame.Frame) {
	for _, f := range fs {
		e.frame(f)
	}
}

// frame writes u8 codec | uvarint size | 12 B salt.
func (e *encoder) frame(f frame.Frame) {
	e.u8(uint8(f.Codec))
	e.uvarint(uint64(f.Size))
	e.raw(f.Salt[:])
}

func (d *decoder) frames(n int) (fs []frame.Frame) {
	d.bad = d.bad || n == 0
	for i := 0; i < n && !d.bad; i++ {
		fs = append(fs, d.frame())
	}
	return fs
}

func (d *decoder) frame() (f frame.Frame) {
	if f.Codec = frame.Codec(d.u8()); f.Codec > frame.Zstd {
		d.unknown(uint8(f.Codec))
	}
	size := d.uvarint()
	d.bad = d.bad || size == 0 || size > frame.Max
	f.Size = uint32(size)
	copy(f.Salt[:], d.take(len(f.Salt)))
	return f
}

// runs returns how many runs of the object's bytes b has: its blobs, or the one in its row.
func (b *body) runs() int {
	if b.kind == bodyInline {
		return 1
	}
	return len(b.refs)
}

// piece returns all of the i-th run, but for its place.
func (b *body) piece(i int) (p Piece) {
	if b.kind == bodyInline {
		p.Data = b.inline
	} else {
		p.Ref = b.refs[i]
	}
	if p.Len = p.Stored(); b.frames != nil {
		p.Frame, p.Len = b.frames[i], int(b.frames[i].Size)
	}
	return p
}

// Piece is the bytes [Off, Off+Len) of a run of an object's bytes. The run is stored in Data or,
// if that is nil, in a blob: as it is, unless there is a frame.
type Piece struct {
	Data []byte
	Ref  store.Ref
	Off  int
	Len  int

	Frame frame.Frame // zero: none
	Place frame.Place // a reply has it only with a frame
}

// Stored returns how many bytes the run takes.
func (p *Piece) Stored() int {
	if p.Data != nil {
		return len(p.Data)
	}
	return int(p.Ref.Len)
}

// Bits of a piece's first byte in a reply.
const (
	pieceInline = 1 << iota
	pieceFramed
)

// piece writes u8 bits | the bytes, if they are in the row | uvarint offset | uvarint length |
// if framed: the frame, u16 part, uvarint offset in the part, u8 last. Its ref is elsewhere.
func (e *encoder) piece(p *Piece) {
	var bits uint8
	if p.Data != nil {
		bits |= pieceInline
	}
	if p.Frame.Size > 0 {
		bits |= pieceFramed
	}
	if e.u8(bits); p.Data != nil {
		e.bytes(p.Data)
	}
	if bits != pieceInline { // that one is cut to size
		e.uvarint(uint64(p.Off))
		e.uvarint(uint64(p.Len))
	}
	if p.Frame.Size > 0 {
		e.frame(p.Frame)
		e.u16(uint16(p.Place.Part))
		e.uvarint(uint64(p.Place.Offset))
		e.bool(p.Place.Last)
	}
}

// piece reads a piece, and takes its ref off refs.
func (d *decoder) piece(refs *[]store.Ref) (p Piece) {
	bits := d.u8()
	switch {
	case bits > pieceInline|pieceFramed:
		d.bad = true
	case bits&pieceInline != 0:
		p.Data = d.bytes()
	case len(*refs) == 0:
		d.bad = true
	default:
		p.Ref, *refs = (*refs)[0], (*refs)[1:]
	}
	size := uint64(p.Stored())
	off, n := uint64(0), size
	if bits != pieceInline {
		off, n = d.uvarint(), d.uvarint()
	}
	if bits&pieceFramed != 0 {
		p.Frame = d.frame()
		p.Place = frame.Place{Part: int(d.u16()), Offset: int64(d.uvarint()), Last: d.bool()}
		size = uint64(p.Frame.Size)
	}
	d.bad = d.bad || off > size || n > size-off
	p.Off, p.Len = int(off), int(n)
	return p
}
