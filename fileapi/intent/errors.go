package intent

import (
	"encoding/hex"
	"errors"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// The reasons of errors that only a coordinator sees. All are of [store.KindConflict].
const (
	reasonMissing = "other-range"
	reasonLocked  = "intent"
	reasonAborted = "aborted"
)

// missing says that a request needs a span of another range.
type missing struct {
	span
	at store.Time // of the command
}

func (m *missing) Error() string { return "a row of another range is needed" }

func (m *missing) wire(c *wire.Coder) {
	m.span.wire(c)
	wire.Uvarint(c, &m.at)
}

// locked says that a request met an intent, at an address.
type locked struct {
	holder
	address string
	wanted  spanList // by the request; not encoded here, see [withWanted]
}

func (l *locked) wire(c *wire.Coder) {
	l.holder.wire(c)
	wireAddress(c, &l.address)
}

// conflict returns an error that brings its details to the coordinator.
func conflict(reason string, details wirer) *store.Error {
	return &store.Error{Op: "use several ranges", Kind: store.KindConflict, Reason: reason, Resource: hex.EncodeToString(encode(details))}
}

// details reads them, and reports whether err has the reason.
func details(err error, reason string, into wirer) bool {
	if err == nil {
		return false
	}
	var e *store.Error
	if !errors.As(err, &e) || e.Reason != reason {
		return false
	}
	b, bad := hex.DecodeString(e.Resource)
	return bad == nil && decode(b, into, store.KindInternal, "error") == nil
}

// withWanted adds the spans that a request wanted to its conflict. They travel in the hint, because
// released nodes reject longer details. A reply that a group stores must not have them.
func withWanted(err *store.Error, wanted ...span) error {
	err.Hint = hex.EncodeToString(encode((*spanList)(&wanted)))
	return err
}

// metLock reads the details of a conflict with a lock, and reports whether err is one.
func metLock(err error, l *locked) bool {
	var e *store.Error
	if !details(err, reasonLocked, l) || !errors.As(err, &e) {
		return false
	}
	b, bad := hex.DecodeString(e.Hint)
	if bad != nil || decode(b, &l.wanted, store.KindInternal, "error") != nil { // a stored reply has none
		l.wanted = nil
	}
	return true
}

func aborted() error {
	return &store.Error{Op: "use several ranges", Kind: store.KindConflict, Reason: reasonAborted}
}
