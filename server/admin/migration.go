package admin

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/server/manage"
	"github.com/cairn-storage/cairn/store"
)

// Bounds of an import's body.
const (
	maxIAMImport = 32 << 20 // bytes
	maxIAMValues = 2_000_000
)

// importUsers does not use readBody, which would put thousands of users into one audit record.
func importUsers(h *manage.Migration, r request) (any, error) {
	var req client.ImportIAMRequest
	body, err := readDocument(r.Request, maxIAMImport)
	if err != nil {
		return nil, err
	}
	if err := intake.DecodeJSON(body, &req, maxIAMValues); err != nil {
		return nil, &store.Error{Op: "read request", Kind: store.KindInvalid, Err: fmt.Errorf("JSON: %w", err)}
	}
	recordingOf(r.Request).body = manage.SummaryOf(&req)
	return h.ImportUsers(r.by, &req)
}

// sendS3 passes a request to the gateway. Its target is a parameter, because a ServeMux would
// clean the path of a key such as "a//b".
func sendS3(h *manage.Migration) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		resp, err := forward(h, r)
		if err != nil {
			writeError(w, err)
			return
		}
		defer resp.Body.Close()
		if err := recordingOf(r).late.refusal(); err != nil { // S3 has seen only a truncated body
			writeError(w, err)
			return
		}
		maps.Copy(w.Header(), resp.Header)
		if resp.Request.Method == http.MethodHead {
			w.Header().Del("Content-Length")
		}
		w.WriteHeader(resp.StatusCode)
		if _, err := io.Copy(w, resp.Body); err != nil {
			panic(http.ErrAbortHandler) // the client must not take a part for the whole
		}
	}
}

func forward(h *manage.Migration, r *http.Request) (*http.Response, error) {
	query := r.URL.Query()
	target, err := url.ParseRequestURI(query.Get("target"))
	if err != nil {
		return nil, &store.Error{Op: "read request", Kind: store.KindInvalid, Err: err, Hint: "the target is a path such as /bucket/key"}
	}
	out := r.Clone(r.Context())
	out.Method, out.URL = query.Get("method"), target
	if r.ContentLength == 0 {
		out.Body = http.NoBody // any other would count as one of unknown length
	}
	for _, name := range []string{"Authorization", "X-Amz-Date", "X-Amz-Security-Token"} {
		out.Header.Del(name)
	}
	rec := recordingOf(r)
	return h.SendS3(rec.caller, query.Get("account"), gateway.Operator{Token: rec.call.Caller, Route: r.Pattern}, out)
}
