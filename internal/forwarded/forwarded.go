// Package forwarded makes a request that came through a trusted reverse proxy look as its client
// sent it. The X-Forwarded-* headers of any other peer are left alone, and have no effect.
package forwarded

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// Proxies are the networks whose X-Forwarded-For, -Proto and -Host headers are believed.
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

type secureKey struct{}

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
	if schemes := items(r.Header, "X-Forwarded-Proto"); len(schemes) > 0 {
		insecure := slices.ContainsFunc(schemes, func(s string) bool { return !strings.EqualFold(s, "https") })
		ctx = context.WithValue(ctx, secureKey{}, !insecure)
	}
	r = r.WithContext(ctx)
	if hosts := items(r.Header, "X-Forwarded-Host"); len(hosts) > 0 {
		r.Host = hosts[0]
	}
	if hops := items(r.Header, "X-Forwarded-For"); len(hops) > 0 {
		r.RemoteAddr = netip.AddrPortFrom(p.client(hops), 0).String()
	}
	return r
}

// client returns the last hop that is no trusted proxy: the client may have made up those before
// it. A hop that cannot be read yields 0.0.0.0, so that the request does not pass as the proxy's.
func (p Proxies) client(hops []string) (addr netip.Addr) {
	for _, hop := range slices.Backward(hops) {
		var err error
		if addr, err = netip.ParseAddr(hop); err != nil {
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
	return addr.Unmap()
}

// items returns the comma-separated values of all headers with a name.
func items(h http.Header, name string) (all []string) {
	for _, line := range h[name] {
		for item := range strings.SplitSeq(line, ",") {
			if item = strings.TrimSpace(item); item != "" {
				all = append(all, item)
			}
		}
	}
	return all
}

// Secure reports whether the client used TLS, to this server or to a trusted proxy.
func Secure(r *http.Request) bool {
	if secure, ok := r.Context().Value(secureKey{}).(bool); ok {
		return secure
	}
	return r.TLS != nil
}

// Inherit returns a context whose requests are as secure as r, for calls made on its behalf.
func Inherit(ctx context.Context, r *http.Request) context.Context {
	return context.WithValue(ctx, secureKey{}, Secure(r))
}

// FromThisHost reports whether a request has crossed no network.
func FromThisHost(r *http.Request) bool {
	remote, err := netip.ParseAddrPort(r.RemoteAddr)
	local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	return err == nil && ok && (remote.Addr().IsLoopback() || remote.Addr().Unmap() == local.AddrPort().Addr().Unmap())
}
