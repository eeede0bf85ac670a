package efs

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// apiError is an error in the API's words.
type apiError struct {
	status  int
	code    string
	message string
	// The errors that say that something is there say which.
	fileSystem, accessPoint string
}

func (e *apiError) Error() string { return e.code + ": " + e.message }

func bad(format string, args ...any) error {
	return &apiError{status: http.StatusBadRequest, code: "BadRequest", message: fmt.Sprintf(format, args...)}
}

// rules is the one table from errors to the API's: the first whose kind and reason fit, an
// empty reason fitting all. What it does not have is InternalServerError.
var rules = []struct {
	kind   store.ErrKind
	reason string
	status int
	code   string
}{
	{store.KindNotFound, kms.ReasonKey, 400, "BadRequest"},
	{store.KindDenied, kms.ReasonKeyState, 400, "BadRequest"},
	{store.KindNotFound, "", 404, "FileSystemNotFound"},
	{store.KindConflict, machine.ReasonMounted, 409, "FileSystemInUse"},
	{store.KindDenied, machine.ReasonReadOnly, 409, "FileSystemInUse"}, // it is a replica
	{store.KindConflict, catalog.ReasonSoon, 429, "TooManyRequests"},
	{store.KindConflict, machine.ReasonReplica, 409, "ConflictException"},
	{store.KindNotEmpty, "", 409, "ConflictException"},
	{store.KindTooLarge, catalog.ReasonSettings, 403, "AccessPointLimitExceeded"},
	{store.KindTooLarge, catalog.ReasonFilesystems, 403, "FileSystemLimitExceeded"},
	{store.KindInvalid, iam.ReasonMalformedPolicy, 400, "InvalidPolicyException"},
	{store.KindDenied, "", 403, "AccessDeniedException"},
	{store.KindInvalid, "", 400, "BadRequest"},
	{store.KindTooLarge, "", 400, "BadRequest"},
	{store.KindUnavailable, "", 503, "ServiceUnavailableException"},
	{store.KindTimeout, "", 503, "ServiceUnavailableException"},
}

func toEFS(err error) *apiError {
	var e *apiError
	if errors.As(err, &e) {
		return e
	}
	var refused *sigv4.Error
	if errors.As(err, &refused) {
		return ofSignature(refused)
	}
	kind, reason := store.KindOf(err), store.ReasonOf(err)
	if reason == iam.ReasonUnauthorized || reason == iam.ReasonMalformedPolicy {
		err = cmp.Or(errors.Unwrap(err), err) // a sentence for the caller
	}
	for _, r := range rules {
		if r.kind == kind && (r.reason == reason || r.reason == "") {
			return &apiError{status: r.status, code: r.code, message: err.Error()}
		}
	}
	return &apiError{status: http.StatusInternalServerError, code: "InternalServerError", message: "An internal error has occurred. Try again."}
}

func ofSignature(e *sigv4.Error) *apiError {
	code := "InvalidSignatureException"
	switch e.Code {
	case sigv4.InvalidAccessKeyID, sigv4.InvalidToken:
		code = "UnrecognizedClientException"
	case sigv4.ExpiredToken:
		code = "ExpiredTokenException"
	case sigv4.AccessDenied:
		code = "MissingAuthenticationTokenException"
	}
	return &apiError{status: http.StatusForbidden, code: code, message: e.Error()}
}

// refusal answers an error.
func refusal(name string, err error) *access.Reply {
	e := toEFS(err)
	a := document(e.status, struct {
		ErrorCode     string
		Message       string
		FileSystemId  string `json:",omitempty"`
		AccessPointId string `json:",omitempty"`
	}{e.code, e.message, e.fileSystem, e.accessPoint})
	a.Header["x-amzn-errortype"] = e.code
	a.Operation, a.Err = name, err
	return a
}
