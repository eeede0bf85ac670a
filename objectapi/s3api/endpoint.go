package s3api

import (
	"net"
	"strings"
)

// endpoint is one of the faces that the gateway shows at its one address.
type endpoint uint8

const (
	restEndpoint endpoint = iota
	controlEndpoint
	websiteEndpoint
	accelerateEndpoint
)

// hosts tells what the names of hosts address.
type hosts struct {
	domains []string // of virtual-hosted addressing
	region  string
}

// resolve returns the endpoint of a host and the bucket that it names, "" if it names none.
//
// Websites and acceleration are told by their label, whatever follows it, so that they need no
// setting: site.s3-website.localhost works in a browser.
func (h hosts) resolve(host string) (endpoint, string) {
	labelled := strings.ContainsRune(host, '-')
	if len(h.domains) == 0 && !labelled {
		return restEndpoint, ""
	}
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	for rest := host; labelled && rest != ""; {
		dot := strings.LastIndexByte(rest, '.')
		label, before := rest[dot+1:], rest[:max(dot, 0)]
		switch region, regional := strings.CutPrefix(label, "s3-website-"); {
		case label == "s3-website", regional && region == h.region:
			return websiteEndpoint, before
		case label == "s3-accelerate":
			return accelerateEndpoint, before
		}
		rest = before
	}
	for _, d := range h.domains {
		if b, ok := strings.CutSuffix(host, "."+d); ok {
			return restEndpoint, b
		}
	}
	return restEndpoint, ""
}

// checkEndpoint refuses a request that its endpoint does not take from this caller or for this
// bucket.
func (q *request) checkEndpoint() error {
	switch q.endpoint {
	case controlEndpoint:
		return q.checkAccount()
	case accelerateEndpoint:
		return q.checkAccelerated()
	}
	return nil
}

// scheme returns that of the URL which the client has asked for. A proxy that ends TLS is
// believed, and so is everybody else: nothing may be kept secret by this.
func (q *request) scheme() string {
	if q.r.TLS != nil || q.header("X-Forwarded-Proto") == "https" {
		return "https"
	}
	return "http"
}
