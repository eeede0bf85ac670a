package admin

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/server/manage"
	"github.com/cairn-storage/cairn/store"
)

// router registers each route with its gate.
type router struct {
	*http.ServeMux
	gates       map[string]gate // by pattern
	region      string
	users       *iam.Service
	names       *manage.Names
	unavailable error // if set, admitted callers get it, and no handler runs
}

// onlyIf returns the router for handlers that cannot run without a service.
func (m router) onlyIf(running bool, otherwise error) router {
	if !running {
		m.unavailable = otherwise
	}
	return m
}

// handle registers a route whose gate is the whole decision, or a stream, for which nothing else is
// decided in a dry run.
func (m router) handle(pattern string, g gate, h http.HandlerFunc) {
	m.register(pattern, g, nil, func(w http.ResponseWriter, r *http.Request) {
		if caller.IsDryRun(r.Context()) {
			writeError(w, caller.ErrDryRun)
			return
		}
		h(w, r)
	})
}

// request is a call of an operation.
type request struct {
	*http.Request
	by *caller.Caller
}

func (r request) query(name string) string { return r.URL.Query().Get(name) }
func (r request) flag(name string) bool    { return r.query(name) == "true" }

// The parameters that changes have in their queries.
var (
	queryFlags  = []string{"force", "if_empty", "if_unused", "partial"}
	queryValues = []string{"account", "after", "blocks", "days", "keep_days"}
)

// checkQuery refuses a parameter of a change that would be skipped. It may have been meant as a guard.
func checkQuery(r *http.Request) error {
	for name, values := range r.URL.Query() {
		flag := slices.Contains(queryFlags, name)
		switch {
		case r.Method == http.MethodGet || r.Method == http.MethodHead:
		case !flag && !slices.Contains(queryValues, name):
			return store.Errorf(store.KindInvalid, "read request", "unknown parameter %.40q", name)
		case len(values) > 1:
			return store.Errorf(store.KindInvalid, "read request", "give the parameter %s only once", name)
		case flag && values[0] != "true" && values[0] != "false":
			return store.Errorf(store.KindInvalid, "read request", "%s must be true or false", name)
		}
	}
	return nil
}

// operation decodes a request, and returns the result of what authorizes itself.
type operation func(request) (any, error)

// withBody makes an operation of a function that takes the request's JSON body.
func withBody[T any](f func(request, T) (any, error)) operation {
	return func(r request) (any, error) {
		var body T
		if err := readBody(r.Request, &body); err != nil {
			return nil, err
		}
		return f(r, body)
	}
}

// withNumber makes an operation of a function that takes a number of the query, or 0.
func withNumber(name string, f func(request, uint32) (any, error)) operation {
	return func(r request) (any, error) {
		n, err := number(r.query(name))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		return f(r, n)
	}
}

// done is the result of an operation that has none.
func done(err error) (any, error) { return OK{true}, err }

// serve registers an operation.
func (m router) serve(pattern string, g gate, op operation) {
	m.register(pattern, g, op, answer(func(r *http.Request) (any, error) {
		if err := checkQuery(r); err != nil {
			return nil, err
		}
		c := recordingOf(r).caller
		result, err := op(request{r, c})
		if err == nil && !c.Proceeded() {
			return nil, store.Errorf(store.KindInternal, "admin call", "%s did not authorize itself; please report this", pattern)
		}
		return result, err
	}))
}

// register puts a handler behind a gate. op is its operation, or nil.
func (m router) register(pattern string, g gate, op operation, h http.HandlerFunc) {
	m.gates[pattern] = g
	m.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		rec := recordingOf(r)
		rec.caller = m.callerOf(r, rec.call.Who, &rec.call)
		if g.report {
			rec.names = m.names
		}
		err := g.admit(rec.caller)
		rec.admitted = err == nil
		if err != nil && op != nil && m.unavailable == nil {
			noteRefused(r, op)
		}
		if err := cmp.Or(err, m.unavailable); err != nil {
			writeError(w, err)
			return
		}
		if rec.arriving {
			m.confirmAfterBody(r, g)
		}
		h(w, r)
	})
}

func (m router) callerOf(r *http.Request, who *iam.Identity, call *audit.Call) *caller.Caller {
	from := iam.OriginOf(r, m.region, clustertime.Now())
	if who == nil {
		return caller.Token(r, from, call)
	}
	return caller.Signed(r, who, from, call)
}

// noteRefused finds, for the audit, the action and the resources of a change whose route is closed to
// the caller, by a dry run. It looks only in accounts that the caller may read, so that the history
// does not tell what exists in the others. It waits for no body.
func noteRefused(r *http.Request, op operation) {
	rec := recordingOf(r)
	if !recorded(r) || rec.arriving || rec.call.Who.DisplayName != iam.RootAccount || caller.IsDryRun(r.Context()) {
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), 10*time.Second)
	defer cancel()
	c := rec.caller.WithContext(ctx)
	_ = c.Open(iam.ActionRead) // after a refusal it reaches its own account
	c.DryRun()
	_, _ = op(request{c.Request, c}) // the call is refused whatever it finds
}
