package wire

import (
	"fmt"

	"github.com/cairn-storage/cairn/store"
)

// ReasonMalformed is the reason of the error for what does not decode.
const ReasonMalformed = "malformed"

// Formats are those that a machine reads, 1 to Newest.
type Formats struct{ Newest uint8 }

// Decode reads the whole of b; fields names them. Malformed input gives an error of the
// given kind, a format that is not known [store.KindUnknownFormat].
func (f *Formats) Decode(b []byte, fields func(*Coder), kind store.ErrKind, what string) error {
	c := NewReader(b)
	if f.known(c) {
		fields(c)
	}
	return f.finish(c, kind, what)
}

func (f *Formats) known(c *Coder) bool { return c.Format >= 1 && c.Format <= f.Newest }

func (f *Formats) finish(c *Coder, kind store.ErrKind, what string) error {
	if c.Format > f.Newest || c.newer {
		return f.unknown(what, max(c.Format, f.Newest+1))
	}
	if c.Bad || c.Format == 0 || len(c.B) != 0 {
		return &store.Error{Op: "decode", Kind: kind, Reason: ReasonMalformed, Resource: what}
	}
	return nil
}

// unknown is the error that makes a replica halt rather than guess.
func (f *Formats) unknown(what string, format uint8) error {
	return &store.Error{
		Op: "decode", Kind: store.KindUnknownFormat, Resource: fmt.Sprintf("%s format %d", what, format),
		Hint: "a newer version wrote it; upgrade this node",
	}
}
