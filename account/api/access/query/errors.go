package query

import (
	"errors"
	"net/http"
	"reflect"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/store"
)

// ErrUnsigned refuses a request without a signature.
var ErrUnsigned = &access.Error{Status: http.StatusForbidden, Code: "MissingAuthenticationToken", Message: "Request is missing Authentication Token"}

// What is wrong with the cluster, with the names and addresses of its nodes, is for its log.
const tryAgain = "The request cannot be carried out at the moment. Try again."

// errorMap is the one table from the kinds of errors to codes.
// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/CommonErrors.html
var errorMap = access.ErrorMap{
	Rules: []access.Rule{
		access.On(store.KindDenied, "", http.StatusForbidden, "AccessDenied"),
		access.On(store.KindNotFound, "", http.StatusNotFound, "NoSuchEntity"),
		access.On(store.KindExists, "", http.StatusConflict, "EntityAlreadyExists"),
		access.On(store.KindConflict, "", http.StatusConflict, "ConcurrentModification"),
		access.On(store.KindNotEmpty, "", http.StatusConflict, "DeleteConflict"),
		access.On(store.KindTooLarge, "", http.StatusConflict, "LimitExceeded"),
		access.On(store.KindInvalid, "", http.StatusBadRequest, "InvalidInput"),
		access.On(store.KindUnavailable, "", http.StatusServiceUnavailable, "ServiceUnavailable").WithMessage(tryAgain),
		access.On(store.KindTimeout, "", http.StatusServiceUnavailable, "ServiceUnavailable").WithMessage(tryAgain),
		access.On(store.KindCanceled, "", http.StatusServiceUnavailable, "ServiceUnavailable").WithMessage(tryAgain),
	},
	Internal:  access.Error{Status: http.StatusInternalServerError, Code: "InternalFailure", Message: tryAgain},
	Signature: ofSignature,
	Message:   sentence,
}

// Word returns any error as the client is to read it. own is [API.Errors].
func Word(err error, own func(error) *access.Error) *access.Error {
	if own != nil {
		if e := own(err); e != nil {
			return e
		}
	}
	return errorMap.Translate(err)
}

// sentence leaves AWS's words for a denial as they are, since programs look for them.
func sentence(_ string, err error) string {
	if e, ok := errors.AsType[*store.Error](err); ok && e.Kind == store.KindDenied && e.Err != nil && e.Hint == "" {
		return e.Err.Error()
	}
	return err.Error()
}

func ofSignature(e *sigv4.Error) *access.Error {
	const forbidden = http.StatusForbidden
	switch e.Code {
	case sigv4.InvalidAccessKeyID, sigv4.InvalidToken:
		return access.Errorf(forbidden, "InvalidClientTokenId", "The security token included in the request is invalid.")
	case sigv4.ExpiredToken:
		return access.Errorf(forbidden, "ExpiredToken", "The security token included in the request is expired")
	case sigv4.SignatureDoesNotMatch:
		return access.Errorf(forbidden, "SignatureDoesNotMatch", "The request signature we calculated does not match the signature you provided. Check your AWS Secret Access Key and signing method.")
	case sigv4.RequestTimeTooSkewed:
		return access.Errorf(forbidden, "SignatureDoesNotMatch", "Signature expired: the request's time is more than 15 minutes from the server's.")
	case sigv4.AccessDenied:
		if e == sigv4.ErrNotSigned {
			return ErrUnsigned
		}
		return access.Errorf(forbidden, "AccessDenied", "%s", e.Message)
	}
	return access.Errorf(http.StatusBadRequest, "IncompleteSignature", "%s", e.Message)
}

// refusal answers an error.
func (a *API) refusal(r *access.Request, err error) *access.Reply {
	e, fault := Word(err, a.Errors), "Sender"
	if e.Status >= http.StatusInternalServerError {
		fault = "Receiver"
	}
	var d document
	d.root("ErrorResponse", a.Namespace, func() {
		d.element("Error", reflect.ValueOf(struct{ Type, Code, Message string }{fault, e.Code, e.Message}))
		d.element("RequestId", reflect.ValueOf(r.ID))
	})
	return &access.Reply{Operation: r.Operation, Status: e.Status, Header: contentType, Body: d.Bytes(), Err: err}
}
