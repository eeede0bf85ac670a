package egress

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"
)

const (
	answerTime = time.Minute // from the end of a request to the head of its answer
	idleTime   = time.Minute
	maxHeader  = 64 << 10
	maxIdle    = 16 // connections to one host
)

// Client is an HTTP client behind a guard. It is what the AWS SDK calls an HTTPClient.
type Client struct {
	http http.Client
}

// Client returns a client with connections of its own. A nil config trusts the system's
// authorities. Connecting and waiting for an answer have time limits; that of sending and
// reading bodies is the request's context.
func (g *Guard) Client(config *tls.Config) *Client {
	return &Client{http.Client{
		Transport: &http.Transport{
			DialContext: g.DialContext, TLSClientConfig: config, DisableCompression: true,
			TLSHandshakeTimeout: dialTime, ResponseHeaderTimeout: answerTime, IdleConnTimeout: idleTime,
			MaxResponseHeaderBytes: maxHeader, MaxIdleConnsPerHost: maxIdle,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// Do sends a request. A redirect is returned like any other answer. An error names the
// host and nothing else of the URL, any part of which may be a credential.
func (c *Client) Do(r *http.Request) (*http.Response, error) {
	resp, err := c.http.Do(r)
	if e, ok := errors.AsType[*url.Error](err); ok {
		err = fmt.Errorf("%s %s://%s: %w", r.Method, r.URL.Scheme, r.URL.Host, e.Err)
	}
	return resp, err
}

// Close closes the connections that are not in use.
func (c *Client) Close() { c.http.CloseIdleConnections() }
