// Package query speaks AWS's query protocol, that of IAM, STS and the older clients of
// CloudWatch: a form comes, in the body of a POST or the query of a URL, and XML goes back.
//
// An [API] is a table of functions from one structure to another. A field is the parameter or
// element of its name, or of the name in its query or json tag. Fields may be strings, booleans,
// numbers, times, bytes (in base 64), types that marshal as text, pointers (nil is absent),
// structures (A.B), lists (A.member.N) and maps from strings (A.entry.N.key and value). The
// input has passed [access.Validate] when its function runs; parameters that it has no field for
// are ignored, as by AWS.
//
// An answer leaves out nil pointers and maps, zero times and empty strings, and with the tag's
// option omitempty or omitzero also zero numbers, false and empty lists.
//
// Time and memory are linear in the size of the request, which [access.Gate] bounds. The package
// authenticates; to authorize is up to each function.
// Source: https://smithy.io/2.0/aws/protocols/aws-query-protocol.html
package query

import (
	"maps"
	"net/http"
	"reflect"
	"slices"

	"github.com/cairn-storage/cairn/account/api/access"
)

// API is the operations of a service. It must not change once it answers.
type API struct {
	Namespace  string // of its XML
	Operations map[string]Operation
	// Errors, if not nil, words the errors that are the service's own, and returns nil for
	// the others.
	Errors func(error) *access.Error
}

// Operation is an entry of an [API]. Make one with [Op].
type Operation struct {
	input    reflect.Type
	run      func(r *access.Request, in any) (any, error)
	unsigned bool
}

// None is the input or output of an operation that has none. A nil *None will do.
type None struct{}

// Op makes an operation of a function.
func Op[In, Out any](run func(*access.Request, *In) (*Out, error)) Operation {
	return Operation{input: reflect.TypeFor[In](), run: func(r *access.Request, in any) (any, error) {
		out, err := run(r, in.(*In))
		if out == nil {
			return nil, err
		}
		return out, err
	}}
}

// Unsigned returns the operation as one that anybody may call: the request's Who may be nil.
// Its gate must be [access.Config.Anonymous].
func (o Operation) Unsigned() Operation {
	o.unsigned = true
	return o
}

// After returns the operation as one that runs only if check succeeds.
func (o Operation) After(check func(*access.Request) error) Operation {
	run := o.run
	o.run = func(r *access.Request, in any) (any, error) {
		if err := check(r); err != nil {
			return nil, err
		}
		return run(r, in)
	}
	return o
}

// NewInput returns a pointer to an empty input.
func (o Operation) NewInput() any { return reflect.New(o.input).Interface() }

// Names returns the names of all operations, sorted.
func (a *API) Names() []string { return slices.Sorted(maps.Keys(a.Operations)) }

// Answer is for [access.Gate.Serve].
func (a *API) Answer(r *access.Request, refused error) *access.Reply {
	err := a.run(r, refused)
	if err != nil {
		return a.refusal(r, err)
	}
	return &access.Reply{Operation: r.Operation, Status: http.StatusOK, Header: contentType, Body: a.response(r)}
}

// run sets the request's Operation, Input and Output as far as it gets.
func (a *API) run(r *access.Request, refused error) error {
	form, err := parse(r)
	op, known := a.Operations[form.child("Action").text()]
	if known {
		r.Operation = form.child("Action").text()
	}
	switch {
	case refused != nil:
		return refused
	case err != nil:
		return err
	case r.Who == nil && !op.unsigned:
		return ErrUnsigned
	case !known:
		return access.Errorf(http.StatusBadRequest, "InvalidAction", "The action %.64q is not valid for this web service, or Cairn does not support it.", form.child("Action").text())
	}
	in := op.NewInput()
	if err := form.decode(reflect.ValueOf(in).Elem()); err != nil {
		return err
	}
	return op.Run(r, in)
}

// Run validates an input and runs the operation. It sets the request's Input and Output as far
// as it gets.
func (o Operation) Run(r *access.Request, in any) error {
	if err := access.Validate(in); err != nil {
		return err
	}
	r.Input = in
	out, err := o.run(r, in)
	if err == nil {
		r.Output = out
	}
	return err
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
