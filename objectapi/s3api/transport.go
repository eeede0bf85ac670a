package s3api

import (
	"context"
	"fmt"
	"net/http"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/loopback"
)

// callerKey is where the context of a request that was made in this process has its *transport.
// Nothing that comes over a connection can set it.
type callerKey struct{}

// ownCaller returns who a request of [Gateway.Transport] is made as; nil for all others.
func (q *request) ownCaller() *iam.Identity {
	if t, ok := q.ctx().Value(callerKey{}).(*transport); ok {
		return t.who
	}
	return nil
}

// readsForReplication reports whether the request is that of a role which replicates.
func (q *request) readsForReplication() bool {
	t, ok := q.ctx().Value(callerKey{}).(*transport)
	return ok && t.replicates
}

// Transport returns a way to the gateway for work in this process. Requests need no signature
// and are authorized as if who had signed them. They address by path, whatever their host is;
// bodies stream both ways, and that of an answer must be closed. They are served until Close,
// also while the gateway drains.
func (g *Gateway) Transport(who *iam.Identity) http.RoundTripper { return &transport{g: g, who: who} }

type transport struct {
	g          *Gateway
	who        *iam.Identity
	operator   *Operator     // nil unless the admin API forwards the requests
	operated   *iam.Identity // who, limited by the operator's policies
	replicates bool
}

// RoundTrip implements http.RoundTripper.
func (t *transport) RoundTrip(out *http.Request) (*http.Response, error) {
	in := out.Clone(context.WithValue(out.Context(), callerKey{}, t))
	in.Host, in.RequestURI = "localhost", out.URL.RequestURI()
	in.Header.Del("Expect")
	if in.Body == nil {
		in.Body = http.NoBody
	} else if in.ContentLength == 0 && in.Body != http.NoBody {
		in.ContentLength = unknownSize
	}
	resp := loopback.Serve(in, t.g.running.Go, t.g.handle)
	if resp == nil {
		return nil, fmt.Errorf("%s %s: %w", out.Method, out.URL.Path, errCut)
	}
	resp.Request = out
	return resp, nil
}
