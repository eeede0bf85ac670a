package admin

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"

	"github.com/cairn-storage/cairn/account/api/iamapi"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// migrationHandler imports users and objects.
type migrationHandler struct {
	users    *iam.Service
	s3       *gateway.Server // nil: S3 is not served
	entities *iamapi.API
}

// maxIAMImport bounds the body of an import, in bytes.
const maxIAMImport = 32 << 20

// importIAM does not use readBody, which would put thousands of users into one audit record.
func (h migrationHandler) importIAM(r *http.Request) (any, error) {
	var req client.ImportIAMRequest
	body, err := io.ReadAll(http.MaxBytesReader(nil, r.Body, maxIAMImport)) // to its end; see [confirmedBody]
	if err != nil {
		return nil, bodyError(err)
	}
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	if err := d.Decode(&req); err != nil {
		return nil, &store.Error{Op: "read request", Kind: store.KindInvalid, Err: fmt.Errorf("JSON: %w", err)}
	}
	if h.s3 == nil {
		return nil, errNoS3
	}
	root, err := h.s3.RootUser(r.Context(), req.Account)
	if err != nil {
		return nil, err
	}
	recordingOf(r).noteImport(root, &req)
	return h.entities.Import(r.Context(), root, &req)
}

// sendS3 passes a request to the gateway. Its target is a parameter, because a ServeMux would
// clean the path of a key such as "a//b".
func (h migrationHandler) sendS3(w http.ResponseWriter, r *http.Request) {
	resp, err := h.forward(r)
	if err != nil {
		writeError(w, err)
		return
	}
	defer resp.Body.Close()
	if err := recordingOf(r).check.late.refusal(); err != nil { // S3 has seen only a truncated body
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

func (h migrationHandler) forward(r *http.Request) (*http.Response, error) {
	query := r.URL.Query()
	target, err := url.ParseRequestURI(query.Get("target"))
	if err != nil {
		return nil, &store.Error{Op: "read request", Kind: store.KindInvalid, Err: err, Hint: "the target is a path such as /bucket/key"}
	}
	if h.s3 == nil {
		return nil, errNoS3
	}
	root, err := h.s3.RootUser(r.Context(), query.Get("account"))
	if err != nil {
		return nil, err
	}
	transport, err := h.forwarder(r, root)
	if err != nil {
		return nil, err
	}
	out := r.Clone(r.Context())
	out.Method, out.URL = query.Get("method"), target
	if r.ContentLength == 0 {
		out.Body = http.NoBody // any other would count as one of unknown length
	}
	for _, name := range []string{"Authorization", "X-Amz-Date", "X-Amz-Security-Token"} {
		out.Header.Del(name)
	}
	return transport.RoundTrip(out)
}
