package targets

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/store"
)

// Info is what may be told of a target.
type Info struct {
	Owner   string // canonical id
	Name    string
	Kind    Kind
	Address string   // the URL without what may be secret
	Secrets []string // the names of those that it has
	Created store.Time
	// Revision differs after every change, and for a target that was removed and added again.
	Revision [2]uint64
}

// Target is a target with its secrets. It never changes, and prints as its name.
type Target struct {
	Info
	url     *url.URL
	secrets map[string]string
	ca      string
	guard   *egress.Guard
}

// A Probe tries whether a target can be reached and takes its secrets.
type Probe func(context.Context, *Target) error

// String returns the target's name.
func (t *Target) String() string { return t.Name }

// URL returns a copy of the whole URL. That of a webhook is a secret.
func (t *Target) URL() *url.URL {
	u := *t.url
	return &u
}

// Option returns a value of the URL's query, or "".
func (t *Target) Option(name string) string { return t.url.Query().Get(name) }

// Secret returns a secret by its name, or "".
func (t *Target) Secret(name string) string { return t.secrets[name] }

// HostPort returns where the target is, with the usual port if the URL has none.
func (t *Target) HostPort() string {
	f := forms[t.Kind]
	usual := f.plain.port
	if t.url.Scheme == f.tls.name {
		usual = f.tls.port
	}
	return net.JoinHostPort(t.url.Hostname(), cmp.Or(t.url.Port(), usual))
}

// TLS returns how to speak TLS with the target, or nil if its URL does not ask for that.
func (t *Target) TLS() *tls.Config {
	if t.url.Scheme != forms[t.Kind].tls.name {
		return nil
	}
	c := &tls.Config{MinVersion: tls.VersionTLS12}
	if t.ca != "" {
		c.RootCAs = x509.NewCertPool()
		c.RootCAs.AppendCertsFromPEM([]byte(t.ca)) // checked when it was added
	}
	return c
}

// Dial connects through the guard, without TLS. Brokers name other brokers, so the
// address need not be the target's own.
func (t *Target) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return t.guard.DialContext(ctx, network, address)
}

// Client returns a new HTTP client for the target, which must be closed.
func (t *Target) Client() *egress.Client { return t.guard.Client(t.TLS()) }

// Scrub returns err with a text that has none of the target's secrets: libraries and
// servers repeat what they were given. A nil error stays nil.
func (t *Target) Scrub(err error) error {
	if err == nil {
		return nil
	}
	secrets := slices.Collect(maps.Values(t.secrets))
	if forms[t.Kind].opaque {
		secrets = append(secrets, t.url.Path, t.url.EscapedPath(), t.url.RawQuery)
	}
	slices.SortFunc(secrets, func(a, b string) int { return len(b) - len(a) }) // one may contain another
	text := err.Error()
	for _, s := range secrets {
		if len(s) > 1 {
			text = strings.ReplaceAll(text, s, "***")
		}
	}
	return &scrubbed{text, err}
}

// scrubbed keeps its cause for errors.Is and store.KindOf.
type scrubbed struct {
	text  string
	cause error
}

func (e *scrubbed) Error() string { return e.text }
func (e *scrubbed) Unwrap() error { return e.cause }
