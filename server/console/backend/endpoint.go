// Package backend is how the console calls Cairn: as an ordinary client that signs each request
// with the user's credentials, but without a connection. The APIs authenticate, authorize, limit
// and audit these calls like any other, with the address and the TLS state of the user's browser.
package backend

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/internal/loopback"
	"github.com/cairn-storage/cairn/objectapi/s3api"
)

// UserAgent is that of all calls.
const UserAgent = "cairn-console"

// ErrNotServed is the error of calls to an [Endpoint] that is not open.
var ErrNotServed = errors.New("this node does not serve S3 and the other AWS APIs now: it is starting or stopping, or has no s3 address; try another node")

// Endpoint is a handler in this process that can come and go. The zero value is closed.
type Endpoint struct {
	mu      sync.RWMutex
	handler http.Handler // nil while closed
	life    context.Context
	end     context.CancelFunc
	running sync.WaitGroup
}

// Open starts to pass calls to h.
func (e *Endpoint) Open(h http.Handler) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.handler = h
	e.life, e.end = context.WithCancel(context.Background())
}

// Close cancels the running calls and waits for them.
func (e *Endpoint) Close() {
	e.mu.Lock()
	if e.handler != nil {
		e.handler = nil
		e.end()
	}
	e.mu.Unlock()
	e.running.Wait()
}

func (e *Endpoint) enter() (http.Handler, context.Context) {
	e.mu.RLock()
	defer e.mu.RUnlock()
	if e.handler != nil {
		e.running.Add(1)
	}
	return e.handler, e.life
}

// transport calls an endpoint on behalf of a browser's request.
type transport struct {
	endpoint *Endpoint
	browser  *http.Request
}

// RoundTrip implements http.RoundTripper.
func (t transport) RoundTrip(out *http.Request) (*http.Response, error) {
	handler, life := t.endpoint.enter()
	if handler == nil {
		return nil, ErrNotServed
	}
	// The browser's context has values of the admin listener, which must not reach the APIs.
	ctx, cancel := context.WithCancel(forwarded.Inherit(life, t.browser))
	ctx = iam.InheritLoginCheck(ctx, t.browser.Context())
	ctx = s3api.WithSafeguards(ctx, s3api.SafeguardsOf(out.Context()))
	ctx = caller.WithDryRun(ctx, caller.IsDryRun(out.Context()))
	unlink := context.AfterFunc(out.Context(), cancel)
	in := out.Clone(ctx)
	in.Host, in.RequestURI, in.RemoteAddr, in.TLS = out.URL.Host, out.URL.RequestURI(), t.browser.RemoteAddr, t.browser.TLS
	in.Header.Set("User-Agent", UserAgent)
	in.Header.Del("Expect")
	if in.Body == nil {
		in.Body = http.NoBody
	}
	context.AfterFunc(ctx, func() { in.Body.Close() })
	spawn := func(serve func()) {
		go func() {
			defer t.endpoint.running.Done()
			serve()
			unlink()
			cancel()
		}()
	}
	var failure error
	resp := loopback.Serve(in, spawn, func(w http.ResponseWriter, r *http.Request) (err error) {
		defer func() { // as net/http does; it is also how a handler cuts a response short
			if p := recover(); p != nil {
				err = fmt.Errorf("the request was interrupted: %v", p)
				failure = err
			}
		}()
		handler.ServeHTTP(w, r)
		return nil
	})
	if resp == nil {
		return nil, failure
	}
	resp.Request = out
	return resp, nil
}
