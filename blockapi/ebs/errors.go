package ebs

import (
	"fmt"
	"net/http"
	"strconv"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const validation = "ValidationException"

func invalid(reason, format string, args ...any) error {
	return &access.Error{Status: http.StatusBadRequest, Code: validation, Message: fmt.Sprintf(format, args...), Detail: reason}
}

// errorMap is the one table from errors to the API's exceptions. The detail is their Reason.
var errorMap = access.ErrorMap{
	Rules: []access.Rule{
		access.On(store.KindNotFound, kms.ReasonKey, 400, validation).WithDetail("INVALID_CUSTOMER_KEY"),
		access.On(store.KindDenied, kms.ReasonKeyState, 400, validation).WithDetail("INVALID_CUSTOMER_KEY"),
		access.On(store.KindNotFound, "", 404, "ResourceNotFoundException").WithDetail("SNAPSHOT_NOT_FOUND"),
		access.On(store.KindDenied, "", 403, "AccessDeniedException").WithDetail("UNAUTHORIZED_ACCOUNT"),
		access.On(store.KindConflict, machine.ReasonToken, 409, "ConflictException"),
		access.On(store.KindConflict, machine.ReasonState, 400, validation).WithDetail("INVALID_SNAPSHOT_ID"),
		access.On(store.KindConflict, machine.ReasonArchived, 400, validation).WithDetail("INVALID_SNAPSHOT_ID"),
		access.On(store.KindConflict, "", 409, "ConflictException"),
		access.On(store.KindInvalid, machine.ReasonUnrelated, 400, validation).WithDetail("UNRELATED_SNAPSHOTS"),
		access.On(store.KindInvalid, machine.ReasonSize, 400, validation).WithDetail("INVALID_VOLUME_SIZE"),
		access.On(store.KindInvalid, machine.ReasonRuns, 400, validation).WithDetail("INVALID_BLOCK"),
		access.On(store.KindInvalid, machine.ReasonTags, 400, validation).WithDetail("INVALID_TAG"),
		access.On(store.KindInvalid, machine.ReasonEncryption, 400, validation).WithDetail("INVALID_CUSTOMER_KEY"),
		access.On(store.KindInvalid, "", 400, validation).WithDetail("INVALID_PARAMETER_VALUE"),
		access.On(store.KindTooLarge, machine.ReasonTags, 400, validation).WithDetail("INVALID_TAG"),
		access.On(store.KindTooLarge, machine.ReasonLimit, 402, "ServiceQuotaExceededException").WithDetail("DEPENDENCY_SERVICE_QUOTA_EXCEEDED"),
		access.On(store.KindTooLarge, "", 400, validation).WithDetail("INVALID_PARAMETER_VALUE"),
		access.On(store.KindNoSpace, "", 402, "ServiceQuotaExceededException").WithDetail("DEPENDENCY_SERVICE_QUOTA_EXCEEDED"),
	},
	Internal:  access.Error{Status: http.StatusInternalServerError, Code: "InternalServerException", Message: "An internal error has occurred. Try again."},
	Signature: access.RESTSignatureErrors("UnrecognizedClientException"),
}

// refusal answers an error.
func refusal(name string, err error) *access.Reply {
	e := errorMap.Translate(err)
	a := document(e.Status, struct {
		Message string
		Reason  string `json:",omitempty"`
	}{e.Message, e.Detail})
	a.Header["x-amzn-errortype"] = e.Code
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
