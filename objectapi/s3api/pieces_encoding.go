package s3api

import (
	"bytes"
	"math"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// pieceRun is a piece and its repetitions. The holes of a file are thousands of pieces of zeroes.
type pieceRun struct {
	machine.Piece
	zeroes  bool // stand for Data
	repeats int
}

var zeroes [1 << 20]byte

// wire reads or writes a form that does not outlive the process.
func (r *pieceRun) wire(c *wire.Coder) {
	inline := r.Data != nil
	c.Bools(&inline, &r.zeroes, &r.Place.Last)
	if inline {
		c.Bytes(&r.Data, math.MaxInt32)
	} else {
		c.Blob(&r.Ref.Blob)
		wire.Uvarint(c, &r.Ref.Len)
		wire.U32(c, &r.Ref.CRC)
	}
	for _, field := range []*int{&r.Off, &r.Len, &r.Place.Part, &r.repeats} {
		n := int64(*field)
		wire.Uvarint(c, &n)
		*field = int(n)
	}
	wire.Uvarint(c, &r.Place.Offset)
	wire.Uvarint(c, &r.Frame.Size)
	wire.U8(c, &r.Frame.Codec)
	for i := range r.Frame.Salt {
		wire.U8(c, &r.Frame.Salt[i])
	}
}

func encodePage(pieces []machine.Piece) []byte {
	var runs []pieceRun
	for i, p := range pieces {
		if i > 0 && sameInline(&pieces[i-1], &p) {
			runs[len(runs)-1].repeats++
			continue
		}
		run := pieceRun{Piece: p}
		if p.Frame.Size == 0 && p.Len > 0 && p.Len == len(p.Data) && bytes.HasPrefix(zeroes[:], p.Data) {
			run.Data, run.zeroes = nil, true
		}
		runs = append(runs, run)
	}
	c := wire.NewWriter(1)
	for i := range runs {
		runs[i].wire(c)
	}
	return bytes.Clone(c.B) // without spare capacity, which no budget counts
}

// sameInline reports whether two pieces are the same plain bytes in memory.
func sameInline(a, b *machine.Piece) bool {
	return len(a.Data) > 0 && len(b.Data) > 0 && &a.Data[0] == &b.Data[0] && a.Off == b.Off && a.Len == b.Len && a.Frame.Size == 0
}

func decodePage(data []byte) (pieces []machine.Piece, err error) {
	for c := wire.NewReader(data); len(c.B) > 0; {
		var run pieceRun
		run.wire(c)
		if c.Bad {
			return nil, store.Errorf(store.KindCorrupt, "get object", "the list of its blobs is damaged")
		}
		if run.zeroes {
			run.Data = zeroes[:run.Len]
		}
		for range 1 + run.repeats {
			pieces = append(pieces, run.Piece)
		}
	}
	return pieces, nil
}
