package website

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"

	"github.com/cairn-storage/cairn/internal/uri"
)

// Visit is what a browser asks for.
type Visit struct {
	Host
	Key   string // the path without its first slash, decoded
	Query string // as it was sent
}

// Object returns the key of the object that a visit means.
func (c *Config) Object(v Visit) string {
	if v.Key == "" || strings.HasSuffix(v.Key, "/") {
		return v.Key + c.Index.Suffix
	}
	return v.Key
}

// Redirect returns where a visit is sent, and with which status; that is 0 if it is not sent
// anywhere. failed is the status of the error that the visit has met, 0 before its object was
// looked for.
func (c *Config) Redirect(v Visit, failed int) (location string, status int) {
	if c.RedirectAll != nil {
		return v.at(*c.RedirectAll, encoded(v.Key)), http.StatusMovedPermanently
	}
	if c.Routing == nil {
		return "", 0
	}
	for _, r := range c.Routing.Rules {
		when, to := cmp.Or(r.Condition, &Condition{}), r.Redirect
		rest, ok := v.Key, when.Status == failed
		if ok && when.Prefix != nil {
			rest, ok = strings.CutPrefix(v.Key, *when.Prefix)
		}
		if !ok {
			continue
		}
		path := encoded(v.Key)
		switch {
		case to.Key != nil:
			path = literal(*to.Key)
		case to.Prefix != nil:
			path = literal(*to.Prefix) + encoded(rest)
		}
		return v.at(to.Host, path), cmp.Or(to.Status, http.StatusMovedPermanently)
	}
	return "", 0
}

// Directory returns where the visit is sent if its key is a directory's without the slash.
func (v Visit) Directory() string {
	path := encoded(v.Key)
	if rest, ok := strings.CutPrefix(path, "/"); ok {
		path = "%2F" + rest // or a browser would read it as a host
	}
	return v.withQuery("/" + path + "/")
}

func (v Visit) at(h Host, path string) string {
	return v.withQuery(cmp.Or(h.Protocol, v.Protocol) + "://" + cmp.Or(h.HostName, v.HostName) + "/" + path)
}

func (v Visit) withQuery(location string) string {
	switch {
	case v.Query == "":
		return location
	case strings.Contains(location, "?"):
		return location + "&" + v.Query
	}
	return location + "?" + v.Query
}

func encoded(key string) string { return string(uri.AppendEncodedPath(nil, key)) }

// literal encodes only what a URL cannot have: a rule may lead to a query or to a fragment.
func literal(s string) string {
	var b []byte
	for _, c := range []byte(s) {
		if c <= ' ' || c > '~' {
			b = fmt.Appendf(b, "%%%02X", c)
		} else {
			b = append(b, c)
		}
	}
	return string(b)
}
