package ec2

import (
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

// apiError is an error in EC2's words.
type apiError struct{ code, message string }

func (e *apiError) Error() string { return e.code + ": " + e.message }

// rule maps one kind and reason of a store.Error to EC2's code. The first that fits
// counts; an empty reason fits all.
type rule struct {
	kind   store.ErrKind
	reason string
	code   string
}

// rules is the one table from errors to EC2's codes. What it does not have is
// InternalError.
// Source: https://docs.aws.amazon.com/AWSEC2/latest/APIReference/errors-overview.html
var rules = []rule{
	{store.KindNotFound, machine.ReasonVolume, "InvalidVolume.NotFound"},
	{store.KindNotFound, machine.ReasonSnapshot, "InvalidSnapshot.NotFound"},
	{store.KindNotFound, machine.ReasonAttachment, "IncorrectState"},
	{store.KindNotFound, machine.ReasonLock, "SnapshotLockNotFound"},
	{store.KindNotFound, kms.ReasonKey, "InvalidParameterValue"},
	{store.KindExists, machine.ReasonAttached, "VolumeInUse"},
	{store.KindConflict, machine.ReasonInUse, "VolumeInUse"},
	{store.KindConflict, machine.ReasonOwned, "VolumeInUse"},
	{store.KindConflict, machine.ReasonToken, "IdempotentParameterMismatch"},
	{store.KindConflict, machine.ReasonModifying, "IncorrectModificationState"},
	{store.KindConflict, machine.ReasonRate, "VolumeModificationRateExceeded"},
	{store.KindConflict, machine.ReasonLocked, "SnapshotLocked"},
	{store.KindConflict, "", "IncorrectState"},
	{store.KindInvalid, machine.ReasonZone, "InvalidVolume.ZoneMismatch"},
	{store.KindInvalid, machine.ReasonMultiAttach, "InvalidParameterCombination"},
	{store.KindInvalid, machine.ReasonEncryption, "UnsupportedOperation"},
	{store.KindInvalid, "", "InvalidParameterValue"},
	{store.KindTooLarge, machine.ReasonTags, "TagLimitExceeded"},
	{store.KindTooLarge, machine.ReasonQuota, "VolumeLimitExceeded"},
	{store.KindTooLarge, machine.ReasonLimit, "ResourceLimitExceeded"},
	{store.KindTooLarge, "", "InvalidParameterValue"},
	{store.KindDenied, kms.ReasonKeyState, "IncorrectState"},
	{store.KindDenied, machine.ReasonShared, "OperationNotPermitted"},
	{store.KindDenied, "", "UnauthorizedOperation"},
	{store.KindUnavailable, "", "Unavailable"},
	{store.KindTimeout, "", "Unavailable"},
	{store.KindCanceled, "", "Unavailable"},
	{store.KindNoSpace, "", "InsufficientVolumeCapacity"},
}

// statuses are the HTTP statuses that are not 400.
var statuses = map[string]int{
	"AuthFailure":                http.StatusUnauthorized,
	"UnauthorizedOperation":      http.StatusForbidden,
	"DryRunOperation":            http.StatusPreconditionFailed,
	"InternalError":              http.StatusInternalServerError,
	"InsufficientVolumeCapacity": http.StatusInternalServerError,
	"Unavailable":                http.StatusServiceUnavailable,
}

// toEC2 returns the EC2 form of any error.
func toEC2(err error) *apiError {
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
			return &apiError{r.code, message(r.code, err)}
		}
	}
	return &apiError{"InternalError", message("InternalError", err)}
}

// message words what scripts look for as EC2 does. What is wrong with the cluster, with the
// names and addresses of its nodes, is for its log.
func message(code string, err error) string {
	if statuses[code] >= http.StatusInternalServerError {
		return "The request cannot be carried out at the moment. Try again."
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

func ofSignature(e *sigv4.Error) *apiError {
	switch e.Code {
	case sigv4.RequestTimeTooSkewed, sigv4.ExpiredToken:
		return &apiError{"RequestExpired", "Request has expired."}
	case sigv4.SignatureDoesNotMatch, sigv4.InvalidAccessKeyID, sigv4.InvalidToken:
		return &apiError{"AuthFailure", "AWS was not able to validate the provided access credentials"}
	}
	return &apiError{"AuthFailure", e.Error()}
}

// refusal answers an error.
func refusal(r *access.Request, action string, err error) *access.Reply {
	e := toEC2(err)
	status, ok := statuses[e.code]
	if !ok {
		status = http.StatusBadRequest
	}
	body := struct {
		Code      string `xml:"Errors>Error>Code"`
		Message   string `xml:"Errors>Error>Message"`
		RequestID string
	}{e.code, e.message, r.ID}
	return &access.Reply{Operation: action, Status: status, Header: contentType, Body: encode("Response", "", &body), Err: err}
}
