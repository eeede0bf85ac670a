package efs

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func bad(format string, args ...any) error {
	return &access.Error{Status: http.StatusBadRequest, Code: "BadRequest", Message: fmt.Sprintf(format, args...)}
}

// errorMap is the one table from errors to the API's codes.
var errorMap = access.ErrorMap{
	Rules: []access.Rule{
		access.On(store.KindNotFound, kms.ReasonKey, 400, "BadRequest"),
		access.On(store.KindDenied, kms.ReasonKeyState, 400, "BadRequest"),
		access.On(store.KindNotFound, "", 404, "FileSystemNotFound"),
		access.On(store.KindConflict, fileops.ReasonDeleting, 409, "IncorrectFileSystemLifeCycleState"),
		access.On(store.KindConflict, machine.ReasonMounted, 409, "FileSystemInUse"),
		access.On(store.KindDenied, machine.ReasonReadOnly, 409, "FileSystemInUse"), // it is a replica
		access.On(store.KindConflict, catalog.ReasonSoon, 429, "TooManyRequests"),
		access.On(store.KindConflict, machine.ReasonReplica, 409, "ConflictException"),
		access.On(store.KindNotEmpty, "", 409, "ConflictException"),
		access.On(store.KindTooLarge, catalog.ReasonSettings, 403, "AccessPointLimitExceeded"),
		access.On(store.KindTooLarge, catalog.ReasonFilesystems, 403, "FileSystemLimitExceeded"),
		access.On(store.KindInvalid, iam.ReasonMalformedPolicy, 400, "InvalidPolicyException"),
		access.On(store.KindDenied, "", 403, "AccessDeniedException"),
		access.On(store.KindInvalid, "", 400, "BadRequest"),
		access.On(store.KindTooLarge, "", 400, "BadRequest"),
		access.On(store.KindUnavailable, "", 503, "ServiceUnavailableException"),
		access.On(store.KindTimeout, "", 503, "ServiceUnavailableException"),
	},
	Internal:  access.Error{Status: http.StatusInternalServerError, Code: "InternalServerError", Message: "An internal error has occurred. Try again."},
	Signature: access.RESTSignatureErrors("ExpiredTokenException"),
	Message: func(code string, err error) string {
		if e, ok := errors.AsType[*store.Error](err); ok && code == "FileSystemNotFound" {
			return "File system '" + strings.Trim(e.Resource, `"`) + "' does not exist."
		}
		if reason := store.ReasonOf(err); reason == iam.ReasonUnauthorized || reason == iam.ReasonMalformedPolicy {
			err = cmp.Or(errors.Unwrap(err), err) // a sentence for the caller
		}
		return err.Error()
	},
}

// refusal answers an error.
func refusal(name string, err error) *access.Reply {
	e := errorMap.Translate(err)
	body := struct {
		ErrorCode     string
		Message       string
		FileSystemId  string `json:",omitempty"`
		AccessPointId string `json:",omitempty"`
	}{ErrorCode: e.Code, Message: e.Message}
	switch e.Code { // these errors name the resource that exists
	case "FileSystemAlreadyExists":
		body.FileSystemId = e.Detail
	case "AccessPointAlreadyExists":
		body.AccessPointId = e.Detail
	}
	a := document(e.Status, body)
	a.Header["x-amzn-errortype"] = e.Code
	a.Operation, a.Err = name, err
	return a
}
