// Package cmderr has the errors with which the code behind a command selects its exit code.
package cmderr

import (
	"errors"
	"fmt"

	"github.com/cairn-storage/cairn/store"
)

// usage marks a mistake of the caller.
type usage struct{ error }

func (e usage) Unwrap() error { return e.error }

// Usage marks err as a mistake in flags, arguments or configuration.
func Usage(err error) error { return usage{err} }

// Usagef is Usage of [fmt.Errorf].
func Usagef(format string, args ...any) error { return usage{fmt.Errorf(format, args...)} }

// IsUsage reports whether err is or wraps such a mistake.
func IsUsage(err error) bool { return errors.As(err, new(usage)) }

// Exit ends a command with a code after everything was said.
type Exit int

func (e Exit) Error() string { return fmt.Sprintf("exit code %d", int(e)) }

// Said is an error that the server has worded in full.
type Said struct {
	Text string
	Kind store.ErrKind
}

func (e *Said) Error() string { return e.Text }

// Unwrap gives the kind to [store.KindOf].
func (e *Said) Unwrap() error { return &store.Error{Kind: e.Kind} }
