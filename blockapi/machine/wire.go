package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// What format 1 can say is written in it, so that older versions read it. In format 2
// some values have more at their end, and in format 3 those of a volume that was reverted
// or that pods have used.
const (
	formatV1 = 1
	formatV2 = 2
	formatV3 = 3
)

var formats = wire.Formats{Newest: formatV3}

// wirer is a value with a stored form. Its wire method names the fields once,
// in order; whether they are written or read is the coder's affair.
type wirer interface{ wire(*wire.Coder) }

// newer is a value that may hold what format 1 cannot say.
type newer interface{ newer() bool }

// newest is a value that may need format 3.
type newest interface{ needsV3() bool }

// newWriter starts writing in the format that a value needs.
func newWriter(v wirer) *wire.Coder {
	if r, ok := v.(newest); ok && r.needsV3() {
		return wire.NewWriter(formatV3)
	}
	if n, ok := v.(newer); ok && n.newer() {
		return wire.NewWriter(formatV2)
	}
	return wire.NewWriter(formatV1)
}

func encode(v wirer) []byte {
	c := newWriter(v)
	v.wire(c)
	return c.B
}

func decode(b []byte, v wirer, kind store.ErrKind, what string) error {
	return formats.Decode(b, v.wire, kind, what)
}

// wireTime codes a group time; zero is never.
func wireTime(c *wire.Coder, v *store.Time) {
	wire.U64(c, v)
	*v &= 1<<63 - 1
}
