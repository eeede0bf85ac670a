// Package cors is a bucket's rules of cross-origin resource sharing: which pages' scripts a
// browser shall let read its answers.
//
// The rules only add headers to answers. They grant nothing: a request that they allow is
// authenticated and authorized as any other. The package does no I/O and keeps no state.
//
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/cors.html
package cors

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// Root is the root element of the document.
const Root = "CORSConfiguration"

const (
	maxRules    = 100
	maxDocument = 64 << 10
	maxID       = 255
)

// Setting is the rules of a bucket.
var Setting = bucket.Setting[Config]{Field: bucket.FieldCORS, Parse: parse}

// Config is the rules in their order.
type Config struct {
	Rules []Rule `xml:"CORSRule"`
}

// Rule allows some origins some requests. An origin or a header may have one "*", which stands
// for any text.
type Rule struct {
	ID      string   `xml:"ID,omitempty"`
	Origins []string `xml:"AllowedOrigin"`
	Methods []string `xml:"AllowedMethod"`
	Headers []string `xml:"AllowedHeader"`
	Expose  []string `xml:"ExposeHeader"`
	MaxAge  *int32   `xml:"MaxAgeSeconds"`
}

func parse(doc []byte) (*Config, error) {
	c := new(Config)
	if err := s3xml.Unmarshal(doc, Root, c); err != nil {
		return nil, err
	}
	if len(c.Rules) == 0 || len(c.Rules) > maxRules {
		return nil, s3err.Msg(s3err.MalformedXML, fmt.Sprintf("A CORS configuration must have 1 to %d rules.", maxRules))
	}
	size := 0
	for i := range c.Rules {
		r := &c.Rules[i]
		if err := r.check(); err != nil {
			return nil, err
		}
		size += len(strings.Join(slices.Concat(r.Origins, r.Methods, r.Headers, r.Expose), " "))
	}
	// Of the text and not of doc, which is longer once it is stored with its namespace.
	if size > maxDocument {
		return nil, s3err.Msg(s3err.MalformedXML, "A CORS configuration can have at most 64 KiB.")
	}
	return c, nil
}

func (r *Rule) check() error {
	if len(r.Origins) == 0 || len(r.Methods) == 0 || len(r.ID) > maxID || r.MaxAge != nil && *r.MaxAge < 0 {
		return s3err.Msg(s3err.MalformedXML, "A CORS rule needs an AllowedOrigin and an AllowedMethod. Its ID can have at most 255 characters, and MaxAgeSeconds must not be negative.")
	}
	for _, m := range r.Methods {
		if !IsMethod(m) {
			return invalid("Found unsupported HTTP method in CORS config. Unsupported method is %.40s", m)
		}
	}
	for _, pattern := range slices.Concat(r.Origins, r.Headers) {
		if strings.Count(pattern, "*") > 1 {
			return invalid("%.200q can not have more than one wildcard.", pattern)
		}
	}
	for _, name := range r.Expose {
		if strings.Contains(name, "*") || !httpguts.ValidHeaderFieldName(name) {
			return invalid("ExposeHeader %.200q is not the name of a header. Wildcards are not supported for ExposeHeader.", name)
		}
	}
	return nil
}

func invalid(format string, args ...any) error {
	return s3err.Msg(s3err.InvalidRequest, fmt.Sprintf(format, args...))
}

// IsMethod reports whether a rule can allow the method.
func IsMethod(m string) bool {
	switch m {
	case http.MethodGet, http.MethodHead, http.MethodPut, http.MethodPost, http.MethodDelete:
		return true
	}
	return false
}

// Request is what a page wants to do.
type Request struct {
	Origin, Method string
	Headers        []string // names, in lower case
}

// RequestOf reads the headers of a preflight, or of an actual request of that method.
func RequestOf(method string, h http.Header) Request {
	q := Request{Origin: h.Get("Origin"), Method: h.Get("Access-Control-Request-Method")}
	if q.Method == "" && method != http.MethodOptions {
		q.Method = method
	}
	for name := range strings.SplitSeq(strings.Join(h.Values("Access-Control-Request-Headers"), ","), ",") {
		if name = strings.TrimSpace(name); name != "" {
			q.Headers = append(q.Headers, strings.ToLower(name))
		}
	}
	return q
}

// Allow sets the headers of the answer by the first rule that allows q, and reports whether
// there is one.
func (c *Config) Allow(q Request, answer http.Header) bool {
	// Also without a rule: a cache must not give this answer to an origin that has one.
	answer.Set("Vary", "Origin, Access-Control-Request-Headers, Access-Control-Request-Method")
	for i := range c.Rules {
		if r := &c.Rules[i]; r.allows(q) {
			r.setHeaders(q, answer)
			return true
		}
	}
	return false
}

func (r *Rule) allows(q Request) bool {
	if !slices.Contains(r.Methods, q.Method) || !slices.ContainsFunc(r.Origins, func(p string) bool { return match(p, q.Origin) }) {
		return false
	}
	for _, name := range q.Headers {
		if !slices.ContainsFunc(r.Headers, func(p string) bool { return match(p, name) }) {
			return false
		}
	}
	return true
}

// match compares without regard to case, which neither a host's name nor a header's has.
func match(pattern, s string) bool {
	before, after, wild := strings.Cut(pattern, "*")
	if !wild {
		return strings.EqualFold(pattern, s)
	}
	return len(s) >= len(before)+len(after) &&
		strings.EqualFold(s[:len(before)], before) && strings.EqualFold(s[len(s)-len(after):], after)
}

func (r *Rule) setHeaders(q Request, h http.Header) {
	// Credentials are for origins that the rule names, never for everybody.
	if slices.ContainsFunc(r.Origins, func(p string) bool { return p != "*" && match(p, q.Origin) }) {
		h.Set("Access-Control-Allow-Origin", q.Origin)
		h.Set("Access-Control-Allow-Credentials", "true")
	} else {
		h.Set("Access-Control-Allow-Origin", "*")
	}
	h.Set("Access-Control-Allow-Methods", strings.Join(r.Methods, ", "))
	if len(q.Headers) > 0 {
		h.Set("Access-Control-Allow-Headers", strings.Join(q.Headers, ", "))
	}
	if len(r.Expose) > 0 {
		h.Set("Access-Control-Expose-Headers", strings.Join(r.Expose, ", "))
	}
	if r.MaxAge != nil {
		h.Set("Access-Control-Max-Age", strconv.Itoa(int(*r.MaxAge)))
	}
}
