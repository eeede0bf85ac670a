// Package s3client sends S3 requests as they are on the wire, to this gateway in process or to
// another store. It is for workers that pass on headers and streams which they need not
// understand, where an SDK would have them name every field and hold a body to hash it.
//
// Buckets are addressed by path. Nothing is retried: [Temporary] tells what is worth it. What is
// read of an answer is bounded. A Client has no state and
// may be used concurrently.
package s3client

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"github.com/cairn-storage/cairn/internal/outbound"
	"github.com/cairn-storage/cairn/internal/uri"
)

// maxDocument bounds a document that is answered, in bytes: a page of a listing has less.
const maxDocument = 8 << 20

// Client speaks to one store as one caller.
type Client struct {
	Transport http.RoundTripper // signs, if that is needed; see [Signed]
	Endpoint  string            // scheme and host; empty for a transport that goes by no address
}

// Request is one operation.
type Request struct {
	Method      string
	Bucket, Key string
	Query       url.Values
	Header      http.Header
	// Document is a body that is sent with its MD5. Without one, Size bytes of Stream are sent.
	Document []byte
	Stream   io.Reader
	Size     int64
}

// Error is a store's refusal.
type Error struct {
	Status  int    `xml:"-"`
	Code    string `xml:"Code"`
	Message string `xml:"Message"`
}

// Error formats as "code: message", of bounded length.
func (e *Error) Error() string { return fmt.Sprintf("%.64s: %.256s", e.Code, e.Message) }

// Status returns the HTTP status of a refusal, 0 for any other error.
func Status(err error) int {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Status
	}
	return 0
}

// Code returns the error code of a refusal, "" for any other error.
func Code(err error) string {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Code
	}
	return ""
}

// Temporary reports whether the same request may succeed later with nobody's doing: there was
// no answer, or the store was busy or failed.
func Temporary(err error) bool {
	e, refused := errors.AsType[*Error](err)
	if !refused {
		return err != nil
	}
	return outbound.Classify(e.Status, e.Code) == outbound.Temporary
}

// Stream sends a request and returns a successful response, whose body the caller closes. Any
// other response is an [*Error].
func (c Client) Stream(ctx context.Context, r Request) (*http.Response, error) {
	req, err := c.build(ctx, r)
	if err != nil {
		return nil, err
	}
	resp, err := c.Transport.RoundTrip(req)
	if err != nil || resp.StatusCode/100 == 2 {
		return resp, err
	}
	defer resp.Body.Close()
	doc, _ := io.ReadAll(io.LimitReader(resp.Body, 64<<10)) // the status says enough without it
	return nil, refusal(resp.StatusCode, doc)
}

// Do sends a request whose answer is no object, and returns the answer's headers. Its document
// is read into result, unless that is nil. An error behind the status 200, as copies and
// completions have it, is an [*Error] of the status 500.
func (c Client) Do(ctx context.Context, r Request, result any) (http.Header, error) {
	resp, err := c.Stream(ctx, r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	doc, err := io.ReadAll(io.LimitReader(resp.Body, maxDocument))
	if err != nil {
		return nil, err
	}
	var root struct{ XMLName xml.Name }
	if len(doc) > 0 && xml.Unmarshal(doc, &root) == nil && root.XMLName.Local == "Error" {
		return nil, refusal(http.StatusInternalServerError, doc)
	}
	if result != nil {
		if err := xml.Unmarshal(doc, result); err != nil {
			return nil, fmt.Errorf("read the response to %s: %w", r.Method, err)
		}
	}
	return resp.Header, nil
}

func refusal(status int, doc []byte) *Error {
	e := &Error{Status: status}
	if xml.Unmarshal(doc, e) != nil || e.Code == "" {
		e.Code, e.Message = strings.ReplaceAll(http.StatusText(status), " ", ""), fmt.Sprintf("The status is %d.", status)
	}
	return e
}

func (c Client) build(ctx context.Context, r Request) (*http.Request, error) {
	target := []byte(strings.TrimSuffix(c.Endpoint, "/"))
	if len(target) == 0 {
		target = []byte("http://localhost")
	}
	target = uri.AppendEncoded(append(target, '/'), r.Bucket)
	if r.Key != "" {
		target = uri.AppendEncodedPath(append(target, '/'), r.Key)
	}
	if len(r.Query) > 0 {
		target = append(append(target, '?'), EncodeQuery(r.Query)...)
	}
	req, err := http.NewRequestWithContext(ctx, r.Method, string(target), http.NoBody)
	if err != nil {
		return nil, err
	}
	maps.Copy(req.Header, r.Header)
	if r.Document != nil {
		sum := md5.Sum(r.Document)
		req.Header.Set("Content-Md5", base64.StdEncoding.EncodeToString(sum[:]))
		r.Stream, r.Size = bytes.NewReader(r.Document), int64(len(r.Document))
	}
	if r.Size > 0 {
		req.Body, req.ContentLength = io.NopCloser(r.Stream), r.Size
	}
	return req, nil
}

// EncodeQuery writes a query, or the value of x-amz-tagging, so that every store reads the same:
// a space is never "+".
func EncodeQuery(v url.Values) string { return strings.ReplaceAll(v.Encode(), "+", "%20") }
