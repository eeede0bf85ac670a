package wire

import (
	"encoding/hex"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

var formats = Formats{Newest: 2}

// TestRefused decodes what nobody writes.
func TestRefused(t *testing.T) {
	var x struct {
		u8   uint8
		u16  uint16
		u32  uint32
		i64  int64
		time store.Time
		bool bool
		b    []byte
		str  string
		refs []store.Ref
		list []uint32
	}
	for _, bad := range []struct {
		name, b string
		fields  func(*Coder)
	}{
		{"nothing", "", func(*Coder) {}},
		{"format 0", "00", func(*Coder) {}},
		{"left over", "0100", func(*Coder) {}},
		{"cut short", "01000000", func(c *Coder) { U32(c, &x.u32) }},
		{"above the last", "0106", func(c *Coder) { Enum(c, &x.u8, 5) }},
		{"above the limit", "01e907", func(c *Coder) { Upto(c, &x.u16, 1000) }},
		{"not of the type", "018002", func(c *Coder) { Uvarint(c, &x.u8) }},
		{"negative time", "01ffffffffffffffffff01", func(c *Coder) { Uvarint(c, &x.time) }},
		{"no end of a number", "0180", func(c *Coder) { Varint(c, &x.i64) }},
		{"neither true nor false", "0102", func(c *Coder) { c.Bool(&x.bool) }},
		{"too many bytes", "010461626364", func(c *Coder) { c.Bytes(&x.b, 3) }},
		{"string too long", "010461626364", func(c *Coder) { c.Str(&x.str, 3) }},
		{"more refs than allowed", "0101010000000000000000" + "0100000002", func(c *Coder) { c.Refs(&x.refs, 0) }},
		{"longer list than its bytes", "01ffff03", func(c *Coder) { List(c, &x.list, 1<<20, func(n *uint32) { U32(c, n) }) }},
	} {
		b, err := hex.DecodeString(bad.b)
		require.NoError(t, err)
		err = formats.Decode(b, bad.fields, store.KindCorrupt, "row")
		require.EqualError(t, err, "decode row: "+store.KindCorrupt.String()+" [malformed]", bad.name)
	}
	for b, format := range map[string]string{"\x03": "3", "\x01\x09": "9", "\x01\x02": "3", "\x01\x00": "3"} {
		err := formats.Decode([]byte(b), func(c *Coder) { c.Refs(&x.refs, 1) }, store.KindCorrupt, "row")
		require.EqualError(t, err, "decode row format "+format+": "+store.KindUnknownFormat.String()+" (a newer version wrote it; upgrade this node)", "%x", b)
	}
}
