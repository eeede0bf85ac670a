// Package pebbleerr turns Pebble's errors about damaged files into messages for operators.
package pebbleerr

import (
	"errors"
	"fmt"

	"github.com/cockroachdb/pebble/v2"
)

// damage is an error about a damaged file. It wraps Pebble's, so [pebble.IsCorruptionError] holds.
type damage struct {
	text  string
	cause error
}

func (d *damage) Error() string { return d.text }
func (d *damage) Unwrap() error { return d.cause }

// Explain returns err with the name of the damaged file and the advice, if any, in its message.
// Pebble's own message has a placeholder instead of the name. Other errors, and nil, are
// returned as they are.
func Explain(err error, advice string) error {
	if err == nil {
		return nil
	}
	if _, explained := errors.AsType[*damage](err); explained {
		return err
	}
	var text string
	switch info := pebble.ExtractDataCorruptionInfo(err); {
	case info != nil:
		text = fmt.Sprintf("file %s is damaged: %v", info.Path, info.Details)
	case pebble.IsCorruptionError(err):
		text = err.Error()
	default:
		return err
	}
	if advice != "" {
		text += " (" + advice + ")"
	}
	return &damage{text: text, cause: err}
}
