package client

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// maxErrorBody bounds how much of an error response is read.
const maxErrorBody = 1 << 20

// request describes one call.
type request struct {
	method string
	path   string
	query  url.Values
	header http.Header
	body   []byte
	long   bool  // Config.Timeout does not apply
	err    error // the first mistake in building the request
}

// newRequest starts a request for a route such as "GET /v1/volumes/{volume}". Each
// wildcard is replaced by the next name, escaped so that it stays one path segment.
func newRequest(route string, names ...string) *request {
	method, path, _ := strings.Cut(route, " ")
	r := &request{method: method, query: url.Values{}, header: http.Header{}}
	segments := strings.Split(path, "/")
	for i, segment := range segments {
		if !strings.HasPrefix(segment, "{") {
			continue
		}
		switch name := names[0]; name {
		case "":
			r.err = newError(KindNotFound, route+": "+segment+" is empty", nil, "")
		case ".", "..": // unescaped, these would address the parent resource
			segments[i] = strings.Repeat("%2E", len(name))
		default:
			segments[i] = url.PathEscape(name)
		}
		names = names[1:]
	}
	r.path = strings.Join(segments, "/")
	return r
}

// param adds a query parameter unless value is the zero value of its type.
func (r *request) param(name string, value any) *request {
	switch value {
	case "", 0, uint32(0), false:
	default:
		r.query.Set(name, fmt.Sprint(value))
	}
	return r
}

// json sets the request body.
func (r *request) json(v any) *request {
	var err error
	r.body, err = json.Marshal(v)
	if err != nil {
		r.err = newError(KindInvalid, "encode request", err, "")
	}
	r.header.Set("Content-Type", "application/json")
	return r
}

// unbounded exempts the request from Config.Timeout.
func (r *request) unbounded() *request {
	r.long = true
	return r
}

// fetch sends a request and decodes the JSON response.
func fetch[T any](ctx context.Context, c *Client, r *request) (*T, error) {
	b, err := c.read(ctx, r)
	if err != nil {
		return nil, err
	}
	out := new(T)
	if err := json.Unmarshal(b, out); err != nil {
		return nil, c.unexpected(r, http.StatusOK, err)
	}
	return out, nil
}

// list is fetch for a response that is a JSON array.
func list[T any](ctx context.Context, c *Client, r *request) ([]T, error) {
	out, err := fetch[[]T](ctx, c, r)
	if err != nil {
		return nil, err
	}
	return *out, nil
}

// exec sends a request whose response carries no information. The response must
// still be a JSON object, so that an unrelated web server cannot pass for success.
func (c *Client) exec(ctx context.Context, r *request) error {
	_, err := fetch[struct{}](ctx, c, r)
	return err
}

// read sends a request and returns the whole response body.
func (c *Client) read(ctx context.Context, r *request) (body []byte, err error) {
	err = c.send(ctx, r, func(resp *http.Response) error {
		body, err = io.ReadAll(resp.Body)
		if err != nil {
			return c.interrupted(ctx, err)
		}
		return nil
	})
	return body, err
}

// send sends a request and, if the status is 200, passes the response to receive.
func (c *Client) send(ctx context.Context, r *request, receive func(*http.Response) error) error {
	if r.err != nil {
		return r.err
	}
	bounded := ctx
	if c.timeout > 0 && !r.long {
		var cancel context.CancelFunc
		bounded, cancel = context.WithTimeout(ctx, c.timeout)
		defer cancel()
	}
	req, err := c.build(bounded, r)
	if err != nil {
		return err
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return c.interrupted(ctx, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusOK {
		return receive(resp)
	}
	return c.refusal(ctx, r, resp)
}

func (c *Client) build(ctx context.Context, r *request) (*http.Request, error) {
	target := c.base + r.path
	if len(r.query) > 0 {
		target += "?" + r.query.Encode()
	}
	req, err := http.NewRequestWithContext(ctx, r.method, target, bytes.NewReader(r.body))
	if err != nil {
		return nil, newError(KindInvalid, "build request", err, "")
	}
	maps.Copy(req.Header, r.header)
	if c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	} else if c.credentials.AccessKeyID != "" {
		c.credentials.sign(req, time.Now())
	}
	return req, nil
}

// refusal returns the error that a response describes.
func (c *Client) refusal(ctx context.Context, r *request, resp *http.Response) error {
	b, err := io.ReadAll(io.LimitReader(resp.Body, maxErrorBody))
	if err != nil {
		return c.interrupted(ctx, err)
	}
	e := &Error{StatusCode: resp.StatusCode}
	if json.Unmarshal(b, e) != nil || e.Message == "" {
		return c.unexpected(r, resp.StatusCode, errors.New(resp.Status))
	}
	return e
}

// interrupted classifies a failure to send a request or to read its response. ctx
// is the caller's context, without Config.Timeout.
func (c *Client) interrupted(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if u, ok := errors.AsType[*url.Error](err); ok {
		err = u.Err // the message names the server already
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return newError(KindTimeout, "the admin API at "+c.base+" did not respond in time", err,
			"the request may still take effect; check the cluster's status")
	}
	if errors.As(err, new(*tls.CertificateVerificationError)) {
		return newError(KindUnavailable, "the certificate of "+c.base+" is not trusted", err, "trust the cluster's CA, as `cairn login` does")
	}
	return newError(KindUnavailable, "the admin API at "+c.base+" is unavailable", err,
		"check that the node is running and that the address is correct")
}

// unexpected reports a response that the admin API would not have sent.
func (c *Client) unexpected(r *request, status int, cause error) error {
	e := newError(KindInternal, "unexpected response from "+c.base+r.path, cause, "is it the admin API?")
	e.StatusCode = status
	return e
}
