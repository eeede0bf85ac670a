// Package egress makes connections to addresses that users supply, such as webhooks
// and remote stores, without becoming their way into the cluster's own network
// (server-side request forgery).
//
// A [Guard] checks the address that is about to be connected to, after the name was
// resolved, for every connection. So a name that resolves to something else the second
// time gains nothing. Only addresses of the public Internet pass, and those in prefixes
// that the operator has allowed. An IPv6 address that stands for an IPv4 one (mapped,
// NAT64, 6to4) is judged as that one.
//
// Its HTTP clients follow no redirect and use no proxy. A Guard never changes and may be
// used concurrently.
package egress

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// ReasonRefused is the reason of the [store.KindDenied] that a refused address gets.
const ReasonRefused = "egress"

// dialTime bounds resolving a name and connecting.
const dialTime = 10 * time.Second

// Guard decides which addresses may be reached. The zero Guard allows only public ones.
type Guard struct {
	allowed   []netip.Prefix
	namedOnly bool
}

// New returns a guard that allows, besides public addresses, those in the prefixes
// ("10.0.0.0/8"; a bare address stands for itself).
func New(allow []string) (*Guard, error) {
	g := &Guard{}
	for _, s := range allow {
		s = strings.TrimSpace(s)
		p, err := netip.ParsePrefix(s)
		if a, aerr := netip.ParseAddr(s); aerr == nil {
			p, err = a.Prefix(a.BitLen())
		}
		if err != nil {
			return nil, fmt.Errorf("%q is neither an address nor a prefix such as 10.0.0.0/8", s)
		}
		g.allowed = append(g.allowed, p)
	}
	return g, nil
}

// Named returns a guard that allows only what the operator has named, and no other public address.
// It is for exchanges that nothing but the network protects.
func (g *Guard) Named() *Guard { return &Guard{allowed: g.allowed, namedOnly: true} }

// Check returns nil if the address may be connected to, else [store.KindDenied].
func (g *Guard) Check(a netip.Addr) error {
	a = a.WithZone("") // no prefix contains an address with a zone
	meant := embedded(a)
	if public(meant) && !g.namedOnly || within(g.allowed, meant) {
		return nil
	}
	why := "it is not a public address"
	if g.namedOnly {
		why = "the connection would not be encrypted"
	}
	return &store.Error{
		Op: "connect to", Kind: store.KindDenied, Reason: ReasonRefused, Resource: a.String(),
		Hint: why + "; the operator can allow it with the setting egress_allow",
	}
}

// DialContext connects over TCP like [net.Dialer.DialContext], to an address that passes
// [Guard.Check].
func (g *Guard) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if network != "tcp" && network != "tcp4" && network != "tcp6" {
		return nil, &store.Error{Op: "connect over", Kind: store.KindDenied, Reason: ReasonRefused, Resource: network, Hint: "only TCP is allowed"}
	}
	d := net.Dialer{Timeout: dialTime, Control: func(_, resolved string, _ syscall.RawConn) error {
		at, err := netip.ParseAddrPort(resolved)
		if err != nil {
			return err
		}
		return g.Check(at.Addr())
	}}
	return d.DialContext(ctx, network, address)
}

func within(prefixes []netip.Prefix, a netip.Addr) bool {
	return slices.ContainsFunc(prefixes, func(p netip.Prefix) bool { return p.Contains(a) })
}
