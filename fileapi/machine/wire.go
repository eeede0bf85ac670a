package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

const (
	// formatV1 is the first byte of every command, query and reply, and of rows.
	formatV1 = 1
	// formatV2 is the first byte of a row that came to be behind a snapshot. The snapshot's
	// number follows, and then what format 1 has; see [bornOf].
	formatV2 = 2
)

var (
	formats       = wire.Formats{Newest: formatV1}
	formatsOfRows = wire.Formats{Newest: formatV2}
)

// wirer is a value with a stored form. Its wire method names the fields once,
// in order, and serves writing and reading.
type wirer interface{ wire(*wire.Coder) }

func encode(v wirer) []byte {
	c := wire.NewWriter(formatV1)
	v.wire(c)
	return c.B
}

// decodeRow reads a row.
func decodeRow(b []byte, v wirer, what string) error {
	return formatsOfRows.Decode(b, func(c *wire.Coder) {
		if c.Format == formatV2 {
			var born SnapshotID
			wire.Uvarint(c, &born)
		}
		v.wire(c)
	}, store.KindCorrupt, what)
}

func decode(b []byte, v wirer, kind store.ErrKind, what string) error {
	return formats.Decode(b, v.wire, kind, what)
}
