package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

const (
	// FormatV1 is the first byte of every command, query and reply, and of rows.
	FormatV1 = 1
	// FormatV2 is the first byte of a row that came to be behind a snapshot. The snapshot's
	// number follows, and then what format 1 has; see [bornOf].
	FormatV2 = 2
)

var (
	Formats       = wire.Formats{Newest: FormatV1}
	FormatsOfRows = wire.Formats{Newest: FormatV2}
)

// Wirer is a value with a stored form. Its wire method names the fields once,
// in order, and serves writing and reading.
type Wirer interface{ Wire(*wire.Coder) }

func Encode(v Wirer) []byte {
	c := wire.NewWriter(FormatV1)
	v.Wire(c)
	return c.B
}

// DecodeRow reads a row.
func DecodeRow(b []byte, v Wirer, what string) error {
	return FormatsOfRows.Decode(b, func(c *wire.Coder) {
		if c.Format == FormatV2 {
			var born SnapshotID
			wire.Uvarint(c, &born)
		}
		v.Wire(c)
	}, store.KindCorrupt, what)
}

func decode(b []byte, v Wirer, kind store.ErrKind, what string) error {
	return Formats.Decode(b, v.Wire, kind, what)
}

// Command is a change that a client asks for.
type Command interface{ Wirer }

// Called is a command of a user in a session, which must not be over.
type Called interface{ Sender() *Caller }

// Query is a question.
type Query interface{ Wirer }

// OpenMessage begins to read a command or query: behind the format byte is its number.
func OpenMessage(b []byte) (c *wire.Coder, op Opcode) {
	c = wire.NewReader(b)
	wire.Uvarint(c, &op)
	return c, op
}

// Answer is the reply to a command. If leases had to be recalled first, it had no
// other effect, and there is no body.
type Answer struct {
	Recalled bool
	Body     Wirer
}

func (a *Answer) Wire(c *wire.Coder) {
	c.Bool(&a.Recalled)
	if !a.Recalled && a.Body != nil {
		a.Body.Wire(c)
	}
}
