package access

import (
	"errors"
	"net/http"

	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/store"
)

// ErrorMap translates any error into the terms of one AWS service. It must not change once it is
// in use.
type ErrorMap struct {
	// Rules translate errors by their [store.ErrKind] and reason. The first match wins.
	Rules []Rule
	// Internal is the result if no rule matches. It has a fixed message, because the error may
	// name nodes and addresses.
	Internal Error
	// Signature translates authentication failures.
	Signature func(*sigv4.Error) *Error
	// Message returns the message for an error that matched a rule with the given code, unless
	// the rule has its own. If it is nil, the message is the error's text.
	Message func(code string, err error) string
}

// Rule is an entry of an [ErrorMap]. Create one with [On].
type Rule struct {
	kind   store.ErrKind
	reason string
	result Error
}

// On returns a rule for errors of one kind and reason. An empty reason matches every reason.
func On(kind store.ErrKind, reason string, status int, code string) Rule {
	return Rule{kind, reason, Error{Status: status, Code: code}}
}

// WithMessage returns the rule with a fixed message, which hides the error's text from the client.
func (r Rule) WithMessage(message string) Rule {
	r.result.Message = message
	return r
}

// WithDetail returns the rule with a value for [Error.Detail].
func (r Rule) WithDetail(detail string) Rule {
	r.result.Detail = detail
	return r
}

// Translate returns err as the client should see it. An [*Error] is returned unchanged.
func (m *ErrorMap) Translate(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	if e, ok := errors.AsType[*sigv4.Error](err); ok {
		return m.Signature(e)
	}
	kind, reason := store.KindOf(err), store.ReasonOf(err)
	for _, r := range m.Rules {
		if r.kind != kind || r.reason != reason && r.reason != "" {
			continue
		}
		e := r.result
		switch {
		case e.Message != "":
		case m.Message != nil:
			e.Message = m.Message(e.Code, err)
		default:
			e.Message = err.Error()
		}
		return &e
	}
	e := m.Internal
	return &e
}

// RESTSignatureErrors returns the [ErrorMap.Signature] of services that speak REST with JSON.
// They differ only in their code for an expired token.
func RESTSignatureErrors(expiredToken string) func(*sigv4.Error) *Error {
	return func(e *sigv4.Error) *Error {
		code := "InvalidSignatureException"
		switch e.Code {
		case sigv4.InvalidAccessKeyID, sigv4.InvalidToken:
			code = "UnrecognizedClientException"
		case sigv4.ExpiredToken:
			code = expiredToken
		case sigv4.AccessDenied:
			code = "MissingAuthenticationTokenException"
		}
		return &Error{Status: http.StatusForbidden, Code: code, Message: e.Error()}
	}
}
