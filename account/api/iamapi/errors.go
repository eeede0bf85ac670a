package iamapi

import (
	"errors"
	"net/http"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

// refusal returns what makes the errors of a code.
func refusal(status int, code string) func(format string, args ...any) error {
	return func(format string, args ...any) error { return access.Errorf(status, code, format, args...) }
}

var (
	noSuchEntity   = refusal(http.StatusNotFound, "NoSuchEntity")
	alreadyExists  = refusal(http.StatusConflict, "EntityAlreadyExists")
	deleteConflict = refusal(http.StatusConflict, "DeleteConflict")
	limitExceeded  = refusal(http.StatusConflict, "LimitExceeded")
	invalidInput   = refusal(http.StatusBadRequest, "InvalidInput")
	invalidRequest = refusal(http.StatusBadRequest, "ValidationError")
	malformed      = refusal(http.StatusBadRequest, "MalformedPolicyDocument")
	accessDenied   = refusal(http.StatusForbidden, "AccessDenied")
	invalidCode    = refusal(http.StatusForbidden, "InvalidAuthenticationCode")
)

func overQuota(name string, limit int) error {
	return limitExceeded("Cannot exceed quota for %s: %d.", name, limit)
}

// wordError is [query.API.Errors].
func wordError(err error) *access.Error {
	if e, ok := errors.AsType[*store.Error](err); ok && e.Reason == iam.ReasonMalformedPolicy {
		return access.Errorf(http.StatusBadRequest, "MalformedPolicyDocument", "%v", e.Err)
	}
	return nil
}
