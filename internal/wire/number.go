package wire

import "encoding/binary"

// U8 codes a byte. What has a fixed size is big-endian; the name says the size, so that
// another type of the field cannot change it.
func U8[T ~uint8](c *Coder, v *T) {
	if c.Reading {
		*v = T(c.take(1)[0])
		return
	}
	c.B = append(c.B, byte(*v))
}

// U16 codes 2 bytes.
func U16[T ~uint16](c *Coder, v *T) {
	if c.Reading {
		*v = T(binary.BigEndian.Uint16(c.take(2)))
		return
	}
	c.B = binary.BigEndian.AppendUint16(c.B, uint16(*v))
}

// U32 codes 4 bytes.
func U32[T ~uint32](c *Coder, v *T) {
	if c.Reading {
		*v = T(binary.BigEndian.Uint32(c.take(4)))
		return
	}
	c.B = binary.BigEndian.AppendUint32(c.B, uint32(*v))
}

// U64 codes 8 bytes.
func U64[T ~uint64 | ~int64](c *Coder, v *T) {
	if c.Reading {
		*v = T(binary.BigEndian.Uint64(c.take(8)))
		return
	}
	c.B = binary.BigEndian.AppendUint64(c.B, uint64(*v))
}

// Enum codes a byte that must not be above last.
func Enum[T ~uint8](c *Coder, v *T, last T) {
	U8(c, v)
	c.Require(*v <= last)
}

// Uvarint codes a number that is mostly small, not negative, and must fit its type.
func Uvarint[T ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~int64](c *Coder, v *T) {
	if !c.Reading {
		c.B = binary.AppendUvarint(c.B, uint64(*v))
		return
	}
	if len(c.B) > 0 && c.B[0] < 0x80 {
		*v, c.B = T(c.B[0]), c.B[1:]
		return
	}
	u, n := binary.Uvarint(c.B)
	if *v = T(u); n <= 0 || uint64(*v) != u || *v < 0 {
		c.fail()
		return
	}
	c.B = c.B[n:]
}

// Upto codes a number as Uvarint does, that must not be above last.
func Upto[T ~uint8 | ~uint16 | ~uint32 | ~uint64](c *Coder, v *T, last T) {
	Uvarint(c, v)
	c.Require(*v <= last)
}

// Varint codes a number that is mostly near zero, of either sign.
func Varint[T ~int64](c *Coder, v *T) {
	if !c.Reading {
		c.B = binary.AppendVarint(c.B, int64(*v))
		return
	}
	i, n := binary.Varint(c.B)
	if *v = T(i); n <= 0 {
		c.fail()
		return
	}
	c.B = c.B[n:]
}
