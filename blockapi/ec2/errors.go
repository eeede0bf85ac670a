package ec2

import (
	"cmp"
	"errors"
	"net/http"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// apiError returns the error of a code, with that code's status.
func apiError(code, message string) *access.Error {
	return &access.Error{Status: statusOf(code), Code: code, Message: message}
}

func rule(kind store.ErrKind, reason, code string) access.Rule {
	return access.On(kind, reason, statusOf(code), code)
}

// errorMap is the one table from errors to EC2's codes.
// Source: https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html
var errorMap = access.ErrorMap{
	Rules: []access.Rule{
		rule(store.KindNotFound, machine.ReasonVolume, "InvalidVolume.NotFound"),
		rule(store.KindNotFound, machine.ReasonSnapshot, "InvalidSnapshot.NotFound"),
		rule(store.KindNotFound, machine.ReasonAttachment, "IncorrectState"),
		rule(store.KindNotFound, machine.ReasonLock, "SnapshotLockNotFound"),
		rule(store.KindNotFound, kms.ReasonKey, "InvalidParameterValue"),
		rule(store.KindExists, machine.ReasonAttached, "VolumeInUse"),
		rule(store.KindConflict, machine.ReasonInUse, "VolumeInUse"),
		rule(store.KindConflict, machine.ReasonOwned, "VolumeInUse"),
		rule(store.KindConflict, machine.ReasonToken, "IdempotentParameterMismatch"),
		rule(store.KindConflict, machine.ReasonModifying, "IncorrectModificationState"),
		rule(store.KindConflict, machine.ReasonRate, "VolumeModificationRateExceeded"),
		rule(store.KindConflict, machine.ReasonLocked, "SnapshotLocked"),
		rule(store.KindConflict, "", "IncorrectState"),
		rule(store.KindInvalid, machine.ReasonZone, "InvalidVolume.ZoneMismatch"),
		rule(store.KindInvalid, machine.ReasonMultiAttach, "InvalidParameterCombination"),
		rule(store.KindInvalid, machine.ReasonEncryption, "UnsupportedOperation"),
		rule(store.KindInvalid, "", "InvalidParameterValue"),
		rule(store.KindTooLarge, machine.ReasonTags, "TagLimitExceeded"),
		rule(store.KindTooLarge, machine.ReasonQuota, "VolumeLimitExceeded"),
		rule(store.KindTooLarge, machine.ReasonLimit, "ResourceLimitExceeded"),
		rule(store.KindTooLarge, "", "InvalidParameterValue"),
		rule(store.KindDenied, kms.ReasonKeyState, "IncorrectState"),
		rule(store.KindDenied, machine.ReasonShared, "OperationNotPermitted"),
		rule(store.KindDenied, "", "UnauthorizedOperation"),
		rule(store.KindUnavailable, "", "Unavailable"),
		rule(store.KindTimeout, "", "Unavailable"),
		rule(store.KindCanceled, "", "Unavailable"),
		rule(store.KindNoSpace, "", "InsufficientVolumeCapacity"),
	},
	Internal:  *apiError("InternalError", tryAgain),
	Signature: ofSignature,
	Message:   message,
}

const tryAgain = "The request cannot be carried out at the moment. Try again."

// statuses are the HTTP statuses that are not 400.
var statuses = map[string]int{
	"AuthFailure":                http.StatusUnauthorized,
	"UnauthorizedOperation":      http.StatusForbidden,
	"DryRunOperation":            http.StatusPreconditionFailed,
	"InternalError":              http.StatusInternalServerError,
	"InsufficientVolumeCapacity": http.StatusInternalServerError,
	"Unavailable":                http.StatusServiceUnavailable,
}

func statusOf(code string) int { return cmp.Or(statuses[code], http.StatusBadRequest) }

// message words what scripts look for as EC2 does. What is wrong with the cluster, with the
// names and addresses of its nodes, is for its log.
func message(code string, err error) string {
	if statuses[code] >= http.StatusInternalServerError {
		return tryAgain
	}
	var e *store.Error
	if errors.As(err, &e) && e.Reason == iam.ReasonUnauthorized {
		return "You are not authorized to perform this operation. " + e.Err.Error()
	}
	if what, missing := strings.CutSuffix(code, ".NotFound"); missing && errors.As(err, &e) {
		return "The " + strings.ToLower(strings.TrimPrefix(what, "Invalid")) + " '" + e.Resource + "' does not exist."
	}
	return err.Error()
}

func ofSignature(e *sigv4.Error) *access.Error {
	switch e.Code {
	case sigv4.RequestTimeTooSkewed, sigv4.ExpiredToken:
		return apiError("RequestExpired", "Request has expired.")
	case sigv4.SignatureDoesNotMatch, sigv4.InvalidAccessKeyID, sigv4.InvalidToken:
		return apiError("AuthFailure", "AWS was not able to validate the provided access credentials")
	}
	return apiError("AuthFailure", e.Error())
}

// refusal answers an error.
func refusal(r *access.Request, action string, err error) *access.Reply {
	e := errorMap.Translate(err)
	body := struct {
		Code      string `xml:"Errors>Error>Code"`
		Message   string `xml:"Errors>Error>Message"`
		RequestID string
	}{e.Code, e.Message, r.ID}
	return &access.Reply{Operation: action, Status: e.Status, Header: contentType, Body: encode("Response", "", &body), Err: err}
}
