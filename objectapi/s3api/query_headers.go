package s3api

import (
	"net/http"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/cairn-storage/cairn/objectapi/checksum"
)

const payloadHeader = "X-Amz-Content-Sha256"

// signatureParams are the x-amz-* parameters that make up the signature of a presigned URL.
var signatureParams = []string{
	"X-Amz-Algorithm", "X-Amz-Credential", "X-Amz-Date", "X-Amz-Expires", "X-Amz-Security-Token",
	"X-Amz-Signature", "X-Amz-Signedheaders", payloadHeader,
}

// mergeQueryHeaders adds the x-amz-* parameters of the query to the request's headers. SDKs move
// headers there when they presign a URL. After this call routing, policies and operations cannot
// tell the two apart; only the signature is verified against the headers as they were sent.
//
// This is safe because a signature of either version covers these parameters, and an anonymous caller could
// send the same headers.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/sigv4-query-string-auth.html
func (q *request) mergeQueryHeaders() error {
	if q.endpoint == websiteEndpoint || q.r.Method == http.MethodOptions {
		return nil // a preflight request has the URL of another request
	}
	params, err := q.queryHeaders()
	if err != nil || params == nil {
		return err
	}
	merged := q.sent.Clone()
	for name, values := range params {
		if sent, ok := merged[name]; ok && name != payloadHeader && !slices.Equal(sent, values) {
			return invalidRequest("The header and the query parameter %s have different values. Send only one of them.", strings.ToLower(name))
		}
		merged[name] = values
	}
	r := *q.r
	r.Header = merged
	q.r = &r
	return nil
}

// queryHeaders returns the parameters that stand for headers, or nil if there are none.
func (q *request) queryHeaders() (h http.Header, err error) {
	const prefix = "x-amz-"
	add := func(name, value string) {
		if h == nil {
			h = http.Header{}
		}
		h[name] = append(h[name], value)
	}
	for _, p := range q.query {
		if len(p.Name) < len(prefix) || !strings.EqualFold(p.Name[:len(prefix)], prefix) {
			continue
		}
		name := http.CanonicalHeaderKey(p.Name)
		value := strings.Trim(p.Value, " \t")
		switch {
		case slices.Contains(signatureParams, name), q.isPlaceholderChecksum(name, value):
		case !httpguts.ValidHeaderFieldName(name) || !httpguts.ValidHeaderFieldValue(value):
			// The value is not repeated: it may be an encryption key.
			return nil, invalidArgument(p.Name, "", "An x-amz-* query parameter must have a name and a value that are valid in an HTTP header.")
		default:
			add(name, value)
		}
	}
	// Policies must see the payload hash that the signature uses.
	if v := q.query.Get(payloadHeader); v != "" && q.query.Has("X-Amz-Signature") {
		add(payloadHeader, v)
	}
	return h, nil
}

// isPlaceholderChecksum reports whether a parameter is the checksum of an empty body in a request
// that has a body. SDKs add one to a presigned URL because the body is not known yet.
func (q *request) isPlaceholderChecksum(name, value string) bool {
	a := checksum.ParseHeader(name)
	if a == checksum.None || q.r.ContentLength == 0 {
		return false
	}
	return value == checksum.Encode(a.Sum(nil))
}
