package parquet

import (
	"encoding/binary"

	"github.com/parquet-go/parquet-go/format"
)

// Source: https://parquet.apache.org/docs/file-format/data-pages/encodings/

// decoder returns the next value of a page as a converter takes it. The bytes are
// valid until the next call.
type decoder func() ([]byte, error)

func failing(err error) decoder { return func() ([]byte, error) { return nil, err } }

// decoder returns the decoder of a page's values. What is wrong with them shows
// only when one is wanted: a page of nulls need not have any.
func (c *column) decoder(encoding format.Encoding, in []byte) decoder {
	kind, width := c.leaf.kind, c.leaf.width
	switch {
	case encoding == format.Plain && kind == format.Boolean:
		return booleans(hybrid{width: 1, packed: in, left: uint64(len(in)) * 8})
	case encoding == format.Plain:
		return plain(in, width)
	case encoding == format.RLE && kind == format.Boolean:
		runs, _, _ := prefixed(in)
		return booleans(hybrid{in: runs, width: 1})
	case (encoding == format.PlainDictionary || encoding == format.RLEDictionary) && c.dictionary != nil:
		return c.dictionary.decoder(in)
	case encoding == format.ByteStreamSplit && width > 0:
		return c.streamSplit(in, width)
	case encoding == format.DeltaBinaryPacked && (kind == format.Int32 || kind == format.Int64):
		return deltaIntegers(in, width)
	case encoding == format.DeltaLengthByteArray && kind == format.ByteArray:
		return deltaLengths(in)
	case encoding == format.DeltaByteArray && (kind == format.ByteArray || kind == format.FixedLenByteArray):
		return c.deltaPrefixes(in)
	}
	return failing(corrupt("a page is in an encoding that its column cannot have"))
}

func plain(in []byte, width int) decoder {
	return func() (b []byte, err error) {
		ok := len(in) >= width
		if width == 0 {
			b, in, ok = prefixed(in)
		} else if ok {
			b, in = in[:width], in[width:]
		}
		if !ok {
			return nil, errPage
		}
		return b, nil
	}
}

func booleans(h hybrid) decoder {
	var b [1]byte
	return func() ([]byte, error) {
		v, ok := h.next()
		if !ok {
			return nil, errPage
		}
		b[0] = byte(v)
		return b[:], nil
	}
}

// streamSplit reads values whose first bytes all come before their second bytes.
func (c *column) streamSplit(in []byte, width int) decoder {
	count, next := len(in)/width, 0
	return func() (_ []byte, err error) {
		if next == count {
			return nil, errPage
		}
		if c.assembled, err = c.resize(c.assembled, width); err != nil {
			return nil, err
		}
		for i := range width {
			c.assembled[i] = in[i*count+next]
		}
		next++
		return c.assembled, nil
	}
}

// hybrid reads numbers of width bits from runs that are repeated or bit-packed.
// With width 0 it reads zeros without end.
type hybrid struct {
	in    []byte
	width int

	left     uint64 // numbers of the current run
	repeated uint64
	packed   []byte // nil in a repeated run
	bit      int
}

func (h *hybrid) next() (v uint64, ok bool) {
	if h.width == 0 {
		return 0, true
	}
	for h.left == 0 {
		if !h.nextRun() {
			return 0, false
		}
	}
	h.left--
	if h.packed == nil {
		return h.repeated, true
	}
	h.bit += h.width
	return unpack(h.packed, h.bit-h.width, h.width)
}

func (h *hybrid) nextRun() bool {
	header, n := binary.Uvarint(h.in)
	if n <= 0 || header > 1<<32 {
		return false
	}
	in, count := h.in[n:], header>>1
	if header&1 == 1 {
		size := min(int(count)*h.width, len(in)) // the last run may lack its padding
		h.left, h.packed, h.bit, h.in = count*8, in[:size], 0, in[size:]
		return true
	}
	v, ok := unpack(in, 0, h.width)
	if ok {
		h.left, h.packed, h.repeated, h.in = count, nil, v, in[(h.width+7)/8:]
	}
	return ok
}

// unpack returns width bits of b, from bit at on; low bits come first.
func unpack(b []byte, at, width int) (v uint64, ok bool) {
	if at+width > len(b)*8 {
		return 0, false
	}
	for got := 0; got < width; {
		shift := (at + got) % 8
		v |= uint64(b[(at+got)/8]>>shift) << got
		got += 8 - shift
	}
	return v & (1<<width - 1), true
}
