// Package jsonrpc speaks AWS's JSON protocols 1.0 and 1.1, those of KMS, CloudTrail and
// CloudWatch: the header X-Amz-Target names an operation, and an object comes and goes back.
//
// An [API] is a table of the operations of package query, so that one table can be served in
// both protocols. A field is the member of its name, or of the name in its json tag, in exactly
// those letters. Times are seconds since 1970, bytes are base 64, and null is absent. The input
// has passed [access.Validate] when its function runs; members that it has no field for are
// ignored, as by AWS.
//
// An answer leaves out nil pointers and maps, zero times and empty strings, and with the tag's
// option omitempty or omitzero also zero numbers, false and empty lists.
//
// Time and memory are linear in the size of the request, which [access.Gate] bounds. The package
// authenticates; to authorize is up to each function.
// Source: https://smithy.io/2.0/aws/protocols/aws-json-1_1-protocol.html
package jsonrpc

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
)

const targetHeader = "X-Amz-Target"

// Speaks reports whether a request is in this protocol.
func Speaks(r *http.Request) bool { return r.Header.Get(targetHeader) != "" }

// API is the operations of a service. It must not change once it answers.
type API struct {
	Target     string // what stands before an operation's name, without any namespace: "TrentService"
	Version    string // of the protocol: "1.0" or "1.1"
	Operations map[string]query.Operation
	// Errors, if not nil, words the errors that are the service's own, and returns nil for
	// the others.
	Errors func(error) *access.Error
}

// Names returns the names of all operations, sorted.
func (a *API) Names() []string { return slices.Sorted(maps.Keys(a.Operations)) }

// Answer is for [access.Gate.Serve].
func (a *API) Answer(r *access.Request, refused error) *access.Reply {
	if err := a.run(r, refused); err != nil {
		return a.refusal(r, err)
	}
	return a.reply(r, http.StatusOK, r.Output)
}

// run sets the request's Operation, Input and Output as far as it gets.
func (a *API) run(r *access.Request, refused error) error {
	target := r.Header.Get(targetHeader)
	_, name, _ := strings.Cut("."+target, "."+a.Target+".")
	op, known := a.Operations[name]
	if known {
		r.Operation = name
	}
	switch {
	case refused != nil:
		return refused
	case r.Who == nil:
		return query.ErrUnsigned
	case !known || r.Method != http.MethodPost:
		return access.Errorf(http.StatusBadRequest, "UnknownOperationException", "%.10s of %.128q is not an operation of this service, or Cairn does not support it.", r.Method, target)
	}
	in := op.NewInput()
	if err := decode(r.Body, in); err != nil {
		return err
	}
	return op.Run(r, in)
}

func (a *API) reply(r *access.Request, status int, out any) *access.Reply {
	body, err := Marshal(out)
	if err != nil {
		return a.refusal(r, err)
	}
	header := map[string]string{"Content-Type": "application/x-amz-json-" + a.Version}
	return &access.Reply{Operation: r.Operation, Status: status, Header: header, Body: body}
}

// exceptions are the common errors that have another name here than in the query protocol.
// All have status 400.
// Source: https://docs.aws.amazon.com/kms/latest/APIReference/CommonErrors.html
var exceptions = map[string]string{
	"AccessDenied":               "AccessDeniedException",
	"ConcurrentModification":     "ConcurrentModificationException",
	"DeleteConflict":             "ConflictException",
	"EntityAlreadyExists":        "AlreadyExistsException",
	"ExpiredToken":               "ExpiredTokenException",
	"IncompleteSignature":        "IncompleteSignatureException",
	"InvalidClientTokenId":       "UnrecognizedClientException",
	"InvalidInput":               "ValidationException",
	"LimitExceeded":              "LimitExceededException",
	"MissingAuthenticationToken": "MissingAuthenticationTokenException",
	"NoSuchEntity":               "ResourceNotFoundException",
	"SignatureDoesNotMatch":      "InvalidSignatureException",
	"Throttling":                 "ThrottlingException",
	"ValidationError":            "ValidationException",
}

// refusal answers an error. A client that once spoke the query protocol says so, and is told
// the code that it would have got there too.
// Source: https://smithy.io/2.0/aws/protocols/aws-query-protocol.html#aws-protocols-awsquerycompatible-trait
func (a *API) refusal(r *access.Request, err error) *access.Reply {
	e := query.Word(err, a.Errors)
	status, code := e.Status, e.Code
	if exception, ok := exceptions[code]; ok {
		status, code = http.StatusBadRequest, exception
	}
	reply := a.reply(r, status, map[string]string{"__type": code, "message": e.Message})
	reply.Err = err
	if r.Header.Get("x-amzn-query-mode") == "true" {
		fault := ";Sender"
		if status >= http.StatusInternalServerError {
			fault = ";Receiver"
		}
		reply.Header["x-amzn-query-error"] = e.Code + fault
	}
	return reply
}

// Handler serves an API behind a gate of its own.
type Handler struct {
	*API
	gate *access.Gate
}

// New returns a handler. Close it.
func New(cfg access.Config, api *API) (*Handler, error) {
	gate, err := access.New(cfg)
	return &Handler{API: api, gate: gate}, err
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h.gate.Serve(w, r, nil, h.Answer)
}

// Close takes the metrics back.
func (h *Handler) Close() { h.gate.Close() }
