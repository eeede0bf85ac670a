// Package forwarded decides who the client of an HTTP request is: its address, whether it used TLS,
// and whether it is on this host.
//
// Every listener passes its requests through [Proxies.Resolve] before anything else reads them.
// After that, RemoteAddr and Host are the client's. Code that decides or records something asks
// [Secure], [TLS], [FromThisHost] or [Private], and reads neither Request.TLS nor a proxy's headers.
//
// The headers of a peer that is not a trusted proxy have one effect: its request is not local.
package forwarded

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// Proxies are the networks whose forwarding headers are believed.
type Proxies []netip.Prefix

// Parse reads IP addresses and CIDR prefixes.
func Parse(list []string) (Proxies, error) {
	var proxies Proxies
	for _, text := range list {
		text = strings.TrimSpace(text)
		prefix, err := netip.ParsePrefix(text)
		if addr, addrErr := netip.ParseAddr(text); addrErr == nil {
			prefix, err = addr.Unmap().Prefix(addr.Unmap().BitLen())
		}
		if err != nil {
			return nil, fmt.Errorf("%q is not an IP address or a CIDR prefix, such as 10.0.0.0/8", text)
		}
		proxies = append(proxies, prefix)
	}
	return proxies, nil
}

func (p Proxies) trust(addr netip.Addr) bool {
	return slices.ContainsFunc(p, func(prefix netip.Prefix) bool { return prefix.Contains(addr.Unmap().WithZone("")) })
}

type (
	secureKey struct{}
	localKey  struct{}
)

// Handler resolves each request before next serves it.
func (p Proxies) Handler(next http.Handler) http.Handler {
	if len(p) == 0 {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { next.ServeHTTP(w, p.Resolve(r)) })
}

// Resolve returns r with the client's address, host and scheme if r came from a trusted proxy.
func (p Proxies) Resolve(r *http.Request) *http.Request {
	if len(p) == 0 {
		return r
	}
	peer, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil || !p.trust(peer.Addr()) {
		return r
	}
	ctx := r.Context()
	hops, schemes := route(r.Header)
	if len(schemes) > 0 {
		insecure := slices.ContainsFunc(schemes, func(s string) bool { return !strings.EqualFold(s, "https") })
		ctx = context.WithValue(ctx, secureKey{}, !insecure)
	}
	r = r.WithContext(ctx)
	if hosts := items(r.Header, "X-Forwarded-Host"); len(hosts) > 0 {
		r.Host = hosts[0]
	}
	if len(hops) > 0 {
		r.RemoteAddr = netip.AddrPortFrom(p.client(hops), 0).String()
	}
	return r
}

// client returns the last hop that is no trusted proxy: the client may have made up those before
// it. A hop that cannot be read yields 0.0.0.0, so that the request does not pass as the proxy's.
func (p Proxies) client(hops []string) (addr netip.Addr) {
	for _, hop := range slices.Backward(hops) {
		var err error
		addr, err = netip.ParseAddr(strings.Trim(hop, "[]"))
		if err != nil {
			withPort, err := netip.ParseAddrPort(hop)
			if err != nil {
				return netip.IPv4Unspecified()
			}
			addr = withPort.Addr()
		}
		if !p.trust(addr) {
			break
		}
	}
	return addr.Unmap().WithZone("")
}

// Secure reports whether the client used TLS, to this server or to a trusted proxy.
func Secure(r *http.Request) bool {
	if secure, ok := r.Context().Value(secureKey{}).(bool); ok {
		return secure
	}
	return r.TLS != nil
}

// TLS returns the state of a request's connection, or nil if the client did not use TLS.
func TLS(r *http.Request) *tls.ConnectionState {
	if !Secure(r) {
		return nil
	}
	return r.TLS
}

// Inherit returns a context whose requests are as secure and as local as r, for calls made on its behalf.
func Inherit(ctx context.Context, r *http.Request) context.Context {
	ctx = context.WithValue(ctx, secureKey{}, Secure(r))
	return context.WithValue(ctx, localKey{}, FromThisHost(r))
}

// FromThisHost reports whether a request has crossed no network. One that a proxy has marked as
// forwarded never counts, whichever client it names and whether or not the proxy is trusted.
func FromThisHost(r *http.Request) bool {
	if local, ok := r.Context().Value(localKey{}).(bool); ok {
		return local
	}
	return hasLocalAddress(r) && !marked(r.Header)
}

// ThroughLocalProxy reports whether a request has an address of this host, but is marked as forwarded.
func ThroughLocalProxy(r *http.Request) bool { return hasLocalAddress(r) && marked(r.Header) }

func hasLocalAddress(r *http.Request) bool {
	remote, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil {
		return false
	}
	addr := remote.Addr().Unmap()
	local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	return addr.IsLoopback() || ok && addr == local.AddrPort().Addr().Unmap()
}

// Private reports whether a request has crossed no network in clear text.
func Private(r *http.Request) bool { return Secure(r) || FromThisHost(r) }
