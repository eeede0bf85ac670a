package client

import (
	"errors"
	"fmt"
)

// Kind classifies an [Error]. The numbers are part of the API and never change.
type Kind uint8

// The kinds of errors.
const (
	KindInternal      Kind = 0  // an unclassified failure, or a response that is not from the admin API
	KindNotFound      Kind = 1  // the resource does not exist
	KindExists        Kind = 2  // the name is already in use
	KindPrecondition  Kind = 3  // the resource is not in the required state
	KindConflict      Kind = 4  // the resource is in use, or a concurrent change won
	KindInvalid       Kind = 5  // the request is malformed and can never succeed
	KindDenied        Kind = 6  // the token is missing or wrong, or the action is forbidden
	KindNotEmpty      Kind = 7  // the resource still has contents
	KindUnavailable   Kind = 8  // the server is unreachable, or the cluster has no quorum; retry later
	KindNoSpace       Kind = 9  // the disks are full or a quota is exhausted
	KindCorrupt       Kind = 10 // stored data failed a check and could not be rebuilt
	KindTooOld        Kind = 11 // a write took too long to commit; repeat it
	KindMoved         Kind = 12 // a Raft leader changed; retry
	KindStaleMap      Kind = 13 // the node's placement map was out of date; retry
	KindUnknownFormat Kind = 14 // the data was written by a newer release
	KindCanceled      Kind = 15 // the server canceled the operation
	KindTimeout       Kind = 16 // the operation timed out, and its outcome is unknown
	KindTooLarge      Kind = 17 // the request exceeds a limit
)

var kindNames = [...]string{
	"internal error", "not found", "already exists", "precondition failed", "conflict",
	"invalid", "denied", "not empty", "unavailable", "no space", "corrupt", "too old",
	"moved", "stale map", "unknown format", "canceled", "timed out", "too large",
}

// String returns the kind in words, such as "not found".
func (k Kind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return fmt.Sprintf("error kind %d", uint8(k))
}

// Error is a failed call. Its JSON form is the body of the server's error responses.
type Error struct {
	Message string `json:"error"` // the complete text, including the hint
	Kind    Kind   `json:"kind"`
	Hint    string `json:"hint,omitempty"` // what to do next
	// StatusCode is the HTTP status of the response, or 0 if no complete response
	// arrived. It is 200 for an error that the server reported within a stream.
	StatusCode int `json:"-"`
	// Err is the underlying network or decoding error. It is nil for an error that
	// the server reported.
	Err error `json:"-"`
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// Unwrap returns the underlying error.
func (e *Error) Unwrap() error { return e.Err }

// IsKind reports whether err is or wraps an [*Error] of the given kind.
func IsKind(err error, kind Kind) bool {
	var e *Error
	return errors.As(err, &e) && e.Kind == kind
}

// newError builds an error that the client detected, in the server's format.
func newError(kind Kind, message string, cause error, hint string) *Error {
	if cause != nil {
		message += ": " + cause.Error()
	}
	if hint != "" {
		message += " (" + hint + ")"
	}
	return &Error{Message: message, Kind: kind, Hint: hint, Err: cause}
}
