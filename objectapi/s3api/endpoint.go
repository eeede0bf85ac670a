package s3api

import (
	"net"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/internal/forwarded"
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
	if slices.Contains(h.domains, host) {
		return restEndpoint, ""
	}
	for _, d := range h.domains {
		if b, ok := strings.CutSuffix(host, "."+d); ok {
			return restEndpoint, b
		}
	}
	if b, ok := strings.CutSuffix(host, ".localhost"); ok {
		if b = strings.TrimSuffix(b, ".s3"); validBucketName(b) {
			return restEndpoint, b
		}
	}
	return restEndpoint, ""
}

// NamesBucket reports whether the requests to a host are about one bucket.
func (g *Gateway) NamesBucket(host string) bool {
	endpoint, name := g.hosts.resolve(host)
	return name != "" || endpoint != restEndpoint
}

// checkNotVirtualHosted rejects the creation of a bucket that looks like the upload of an object:
// the host is not known, and begins with the name of a bucket that the caller owns.
func (q *request) checkNotVirtualHosted() error {
	host := strings.ToLower(q.r.Host)
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	if q.g.NamesBucket(host) || slices.Contains(q.g.hosts.domains, host) || net.ParseIP(host) != nil {
		return nil
	}
	name, domain, ok := strings.Cut(host, ".")
	if !ok || !validBucketName(name) {
		return nil
	}
	if b, err := q.g.buckets.Lookup(q.ctx(), name); err != nil || b.Owner != q.owner() {
		return nil
	}
	return invalidRequest("The host %s may name your bucket %s, and %s may be a key. Use path-style requests, or add %s to the setting domains. "+
		"If this is the server's own name, add %[1]s instead.", host, name, q.bucket, domain)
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
	if forwarded.Secure(q.r) || q.header("X-Forwarded-Proto") == "https" {
		return "https"
	}
	return "http"
}

// ValidBucketName reports whether a bucket may have the name.
func ValidBucketName(name string) bool { return validBucketName(name) }
