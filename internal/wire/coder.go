package wire

import "github.com/cairn-storage/cairn/store"

// Coder appends fields to B, or reads them off it. A reader whose input ends early or is
// malformed turns Bad and gives zeroes from then on; who decodes it asks once, at the end.
type Coder struct {
	B       []byte
	Reading bool
	Bad     bool
	Format  uint8 // the format byte
	newer   bool  // a newer version wrote a field, in the format that is then in Format
}

// NewWriter starts writing in a format, with room for what most values have.
func NewWriter(format uint8) *Coder {
	return &Coder{B: append(make([]byte, 0, 96), format), Format: format}
}

// NewReader starts reading, at the format byte.
func NewReader(b []byte) *Coder {
	c := &Coder{B: b, Reading: true}
	c.Format = c.take(1)[0]
	return c
}

var zeroes [16]byte

// take returns the next n bytes, or zeroes (nil if n is more than 16) when they are not
// there.
func (c *Coder) take(n int) []byte {
	if n < 0 || n > len(c.B) {
		c.fail()
		if n < 0 || n > len(zeroes) {
			return nil
		}
		return zeroes[:n]
	}
	out := c.B[:n:n]
	c.B = c.B[n:]
	return out
}

// fail ends the reading.
func (c *Coder) fail() { c.Bad, c.B = true, nil }

// Require makes what is being read malformed unless ok.
func (c *Coder) Require(ok bool) {
	if c.Reading && !ok {
		c.fail()
	}
}

// Bool codes a byte, 0 or 1.
func (c *Coder) Bool(v *bool) {
	var u uint8
	if *v {
		u = 1
	}
	Enum(c, &u, 1)
	*v = u == 1
}

// Bools codes up to eight of them in a byte. The first alone is coded as Bool does it.
func (c *Coder) Bools(vs ...*bool) {
	var u uint8
	for i, v := range vs {
		if *v {
			u |= 1 << i
		}
	}
	Enum(c, &u, 1<<len(vs)-1)
	for i, v := range vs {
		*v = u>>i&1 == 1
	}
}

// Bytes codes at most so many bytes behind their number. Those read alias the input.
func (c *Coder) Bytes(v *[]byte, most int) { text(c, v, most) }

// Str codes a string as Bytes does.
func (c *Coder) Str(v *string, most int) { text(c, v, most) }

func text[T []byte | string](c *Coder, v *T, most int) {
	n := uint64(len(*v))
	Uvarint(c, &n)
	if !c.Reading {
		c.B = append(c.B, *v...)
		return
	}
	var none T
	c.Require(n <= uint64(most))
	if *v = none; n > 0 && !c.Bad {
		*v = T(c.take(int(n)))
	}
}

// Blob codes the 16 bytes of a blob's name.
func (c *Coder) Blob(v *store.BlobID) {
	if c.Reading {
		copy(v[:], c.take(len(v)))
		return
	}
	c.B = append(c.B, v[:]...)
}

// Refs codes at most so many refs.
func (c *Coder) Refs(v *[]store.Ref, most int) {
	if !c.Reading {
		c.B = store.AppendRefs(c.B, *v)
		return
	}
	if c.Bad {
		return
	}
	refs, rest, err := store.DecodeRefs(c.B)
	switch {
	case store.Is(err, store.KindUnknownFormat):
		c.Format, c.newer = c.B[0], true
		c.fail()
	case err != nil || len(refs) > most:
		c.fail()
	default:
		*v, c.B = refs, rest
	}
}

// List codes at most so many items, each of one byte or more, behind their number.
func List[T any](c *Coder, v *[]T, most int, item func(*T)) {
	n := uint64(len(*v))
	Uvarint(c, &n)
	if c.Reading {
		c.Require(n <= uint64(most) && n <= uint64(len(c.B)))
		*v = nil
		if c.Bad || n == 0 {
			return
		}
		*v = make([]T, n)
	}
	for i := range *v {
		item(&(*v)[i])
	}
}
