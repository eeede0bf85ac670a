package s3api

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"

	"github.com/cairn-storage/cairn/account/iam"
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
	body, pipe := io.Pipe()
	w := &pipedResponse{PipeWriter: pipe, header: http.Header{}, begun: make(chan *http.Response, 1)}
	t.g.running.Go(func() {
		defer context.AfterFunc(in.Context(), func() { pipe.CloseWithError(in.Context().Err()) })()
		err := t.g.handle(w, in)
		_ = in.Body.Close() // nothing more is wanted of it
		pipe.CloseWithError(err)
		if !w.sent && err == nil {
			w.WriteHeader(http.StatusOK)
		}
		close(w.begun)
	})
	resp := <-w.begun
	if resp == nil {
		return nil, fmt.Errorf("%s %s: %w", out.Method, out.URL.Path, errCut)
	}
	resp.Request, resp.Body = out, body
	return resp, nil
}

// pipedResponse is an http.ResponseWriter whose body is read from a pipe.
type pipedResponse struct {
	*io.PipeWriter
	header http.Header
	begun  chan *http.Response
	sent   bool
}

// Header implements http.ResponseWriter.
func (w *pipedResponse) Header() http.Header { return w.header }

// WriteHeader implements http.ResponseWriter.
func (w *pipedResponse) WriteHeader(status int) {
	if w.sent {
		return
	}
	w.sent = true
	resp := &http.Response{StatusCode: status, Status: strconv.Itoa(status) + " " + http.StatusText(status), Header: http.Header{}, ContentLength: -1}
	for name, values := range w.header {
		resp.Header[http.CanonicalHeaderKey(name)] = values
	}
	if n, err := strconv.ParseInt(resp.Header.Get("Content-Length"), 10, 64); err == nil {
		resp.ContentLength = n
	}
	w.begun <- resp
}

// Write implements http.ResponseWriter.
func (w *pipedResponse) Write(b []byte) (int, error) {
	w.WriteHeader(http.StatusOK)
	return w.PipeWriter.Write(b)
}
