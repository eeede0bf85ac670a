package parquet

import "encoding/binary"

// deltas reads DELTA_BINARY_PACKED: a first number, then blocks of differences,
// each with their least and with miniblocks of what they exceed it by.
type deltas struct {
	in         []byte
	miniblocks int // in a block
	size       int // numbers in a miniblock
	left       int // differences that no miniblock so far has
	first      bool
	last       int64

	least  int64
	widths []byte // of the block's further miniblocks

	packed []byte // the current miniblock
	width  int
	at, n  int // numbers read of it, and in it
}

// newDeltas returns a reader that has no numbers if the header is damaged.
func newDeltas(in []byte) *deltas {
	var header [3]int // numbers in a block, miniblocks in a block, numbers in all
	for i := range header {
		v, n := binary.Uvarint(in)
		if n <= 0 || v >= 1<<31 {
			return &deltas{}
		}
		header[i], in = int(v), in[n:]
	}
	first, n := binary.Varint(in)
	if n <= 0 || header[1] == 0 || header[0] < 8*header[1] {
		return &deltas{}
	}
	return &deltas{
		in: in[n:], miniblocks: header[1], size: header[0] / header[1],
		left: max(header[2]-1, 0), first: header[2] > 0, last: first,
	}
}

func (d *deltas) next() (v int64, ok bool) {
	if d.first {
		d.first = false
		return d.last, true
	}
	if d.at == d.n && !d.nextMiniblock() {
		return 0, false
	}
	excess, ok := unpack(d.packed, d.at*d.width, d.width)
	d.at++
	d.last += d.least + int64(excess) // overflow is meant to wrap
	return d.last, ok
}

func (d *deltas) nextMiniblock() bool {
	if d.left == 0 {
		return false
	}
	if len(d.widths) == 0 {
		least, n := binary.Varint(d.in)
		if n <= 0 || len(d.in)-n < d.miniblocks {
			return false
		}
		d.least, d.widths, d.in = least, d.in[n:n+d.miniblocks], d.in[n+d.miniblocks:]
	}
	d.width, d.widths = int(d.widths[0]), d.widths[1:]
	size := min(d.size*d.width/8, len(d.in))
	d.packed, d.in = d.in[:size], d.in[size:]
	d.at, d.n = 0, min(d.size, d.left)
	d.left -= d.n
	return d.width <= 64
}

// behind returns the bytes that follow the numbers.
func (d deltas) behind() []byte {
	for d.left > 0 {
		if !d.nextMiniblock() {
			return nil
		}
	}
	return d.in
}

func deltaIntegers(in []byte, width int) decoder {
	numbers := newDeltas(in)
	var b [8]byte
	return func() ([]byte, error) {
		v, ok := numbers.next()
		if !ok {
			return nil, errPage
		}
		binary.LittleEndian.PutUint64(b[:], uint64(v))
		return b[:width], nil
	}
}

// deltaLengths reads DELTA_LENGTH_BYTE_ARRAY: all lengths, then all bytes.
func deltaLengths(in []byte) decoder {
	lengths := newDeltas(in)
	in = lengths.behind()
	return func() (b []byte, err error) {
		n, ok := lengths.next()
		if !ok || int(uint32(n)) > len(in) {
			return nil, errPage
		}
		b, in = in[:uint32(n)], in[uint32(n):]
		return b, nil
	}
}

// deltaPrefixes reads DELTA_BYTE_ARRAY: how much each value shares with the one
// before it, then the rests.
func (c *column) deltaPrefixes(in []byte) decoder {
	prefixes := newDeltas(in)
	suffixes := deltaLengths(prefixes.behind())
	return func() ([]byte, error) {
		n, ok := prefixes.next()
		suffix, err := suffixes()
		if !ok || err != nil || int(uint32(n)) > len(c.assembled) {
			return nil, errPage
		}
		prefix := c.assembled[:uint32(n)]
		if c.assembled, err = c.resize(c.assembled, len(prefix)+len(suffix)); err != nil {
			return nil, err
		}
		copy(c.assembled[copy(c.assembled, prefix):], suffix)
		return c.assembled, nil
	}
}
