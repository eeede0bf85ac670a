// Package loopback serves an HTTP request within the process, without a connection. Bodies
// stream both ways, and the request's context ends them.
package loopback

import (
	"context"
	"io"
	"net/http"
	"strconv"
)

// Serve runs handle in a goroutine that spawn starts, and returns once it has sent the status.
// The caller closes the response's body, whose last Read returns handle's error. The response
// is nil if handle failed before it sent anything.
func Serve(r *http.Request, spawn func(func()), handle func(http.ResponseWriter, *http.Request) error) *http.Response {
	body, pipe := io.Pipe()
	w := &pipedResponse{PipeWriter: pipe, header: http.Header{}, begun: make(chan *http.Response, 1)}
	spawn(func() {
		defer context.AfterFunc(r.Context(), func() { pipe.CloseWithError(r.Context().Err()) })()
		err := handle(w, r)
		_ = r.Body.Close() // nothing more is wanted of it
		pipe.CloseWithError(err)
		if !w.sent && err == nil {
			w.WriteHeader(http.StatusOK)
		}
		close(w.begun)
	})
	resp := <-w.begun
	if resp != nil {
		resp.Body = body
	}
	return resp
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
