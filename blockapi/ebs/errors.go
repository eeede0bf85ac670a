package ebs

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// apiError is an error in the API's words.
type apiError struct {
	status    int
	exception string
	reason    string // may be empty
	message   string
}

func (e *apiError) Error() string { return e.exception + ": " + e.message }

const validation = "ValidationException"

func invalid(reason, format string, args ...any) error {
	return &apiError{http.StatusBadRequest, validation, reason, fmt.Sprintf(format, args...)}
}

// rule maps one kind and reason of a store.Error to an exception with its reason. The
// first that fits counts; an empty reason fits all.
type rule struct {
	kind      store.ErrKind
	reason    string
	status    int
	exception string
	why       string
}

// rules is the one table from errors to the API's. What it does not have is
// InternalServerException.
var rules = []rule{
	{store.KindNotFound, kms.ReasonKey, 400, validation, "INVALID_CUSTOMER_KEY"},
	{store.KindDenied, kms.ReasonKeyState, 400, validation, "INVALID_CUSTOMER_KEY"},
	{store.KindNotFound, "", 404, "ResourceNotFoundException", "SNAPSHOT_NOT_FOUND"},
	{store.KindDenied, "", 403, "AccessDeniedException", "UNAUTHORIZED_ACCOUNT"},
	{store.KindConflict, machine.ReasonToken, 409, "ConflictException", ""},
	{store.KindConflict, machine.ReasonState, 400, validation, "INVALID_SNAPSHOT_ID"},
	{store.KindConflict, machine.ReasonArchived, 400, validation, "INVALID_SNAPSHOT_ID"},
	{store.KindConflict, "", 409, "ConflictException", ""},
	{store.KindInvalid, machine.ReasonUnrelated, 400, validation, "UNRELATED_SNAPSHOTS"},
	{store.KindInvalid, machine.ReasonSize, 400, validation, "INVALID_VOLUME_SIZE"},
	{store.KindInvalid, machine.ReasonRuns, 400, validation, "INVALID_BLOCK"},
	{store.KindInvalid, machine.ReasonTags, 400, validation, "INVALID_TAG"},
	{store.KindInvalid, machine.ReasonEncryption, 400, validation, "INVALID_CUSTOMER_KEY"},
	{store.KindInvalid, "", 400, validation, "INVALID_PARAMETER_VALUE"},
	{store.KindTooLarge, machine.ReasonTags, 400, validation, "INVALID_TAG"},
	{store.KindTooLarge, machine.ReasonLimit, 402, "ServiceQuotaExceededException", "DEPENDENCY_SERVICE_QUOTA_EXCEEDED"},
	{store.KindTooLarge, "", 400, validation, "INVALID_PARAMETER_VALUE"},
	{store.KindNoSpace, "", 402, "ServiceQuotaExceededException", "DEPENDENCY_SERVICE_QUOTA_EXCEEDED"},
}

func toEBS(err error) *apiError {
	var e *apiError
	if errors.As(err, &e) {
		return e
	}
	var refused *sigv4.Error
	if errors.As(err, &refused) {
		return ofSignature(refused)
	}
	kind, reason := store.KindOf(err), store.ReasonOf(err)
	for _, r := range rules {
		if r.kind == kind && (r.reason == reason || r.reason == "") {
			return &apiError{r.status, r.exception, r.why, err.Error()}
		}
	}
	return &apiError{http.StatusInternalServerError, "InternalServerException", "", "An internal error has occurred. Try again."}
}

func ofSignature(e *sigv4.Error) *apiError {
	exception := "InvalidSignatureException"
	switch e.Code {
	case sigv4.InvalidAccessKeyID, sigv4.InvalidToken, sigv4.ExpiredToken:
		exception = "UnrecognizedClientException"
	case sigv4.AccessDenied:
		exception = "MissingAuthenticationTokenException"
	}
	return &apiError{http.StatusForbidden, exception, "", e.Error()}
}

// refusal answers an error.
func refusal(name string, err error) *access.Reply {
	e := toEBS(err)
	a := document(e.status, struct {
		Message string
		Reason  string `json:",omitempty"`
	}{e.message, e.reason})
	a.Header["x-amzn-errortype"] = e.exception
	a.Operation, a.Err = name, err
	return a
}

// number reads a number up to most.
func number(s, what string, most uint32) (uint32, error) {
	n, err := strconv.ParseUint(s, 10, 32)
	if err != nil || uint32(n) > most {
		return 0, invalid("INVALID_PARAMETER_VALUE", "%s must be a number up to %d, not %.40q.", what, most, s)
	}
	return uint32(n), nil
}
