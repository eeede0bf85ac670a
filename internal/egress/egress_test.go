package egress_test

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/store"
)

func guard(t *testing.T, allow ...string) *egress.Guard {
	g, err := egress.New(allow)
	require.NoError(t, err)
	return g
}

func TestOnlyPublicAddressesPass(t *testing.T) {
	g := guard(t)
	for _, s := range strings.Fields(`0.0.0.0 0.1.2.3 127.0.0.1 127.9.9.9 10.1.2.3 172.16.0.1 172.31.255.255 192.168.1.1
		169.254.169.254 100.64.0.1 100.100.100.200 192.0.0.192 224.0.0.1 240.0.0.1 255.255.255.255
		:: ::1 fe80::1 fe80::1%eth0 fc00::1 fd00:ec2::254 fec0::1 ff02::1 2001:db8::1%eth0 2001::1
		::ffff:127.0.0.1 ::ffff:10.0.0.1 ::127.0.0.1 ::ffff:0:10.0.0.1 64:ff9b::169.254.169.254 64:ff9b:1::8.8.8.8 2002:7f00:1::`) {
		require.True(t, store.Is(g.Check(netip.MustParseAddr(s)), store.KindDenied), s)
	}
	for _, s := range strings.Fields(`8.8.8.8 172.32.0.1 100.128.0.1 2606:4700::1111 ::ffff:8.8.8.8 64:ff9b::8.8.8.8 2002:808:808::`) {
		require.NoError(t, g.Check(netip.MustParseAddr(s)), s)
	}
}

func TestAllowedPrefixesPass(t *testing.T) {
	g := guard(t, "10.1.0.0/16", " 127.0.0.1", "fd00::/8", "64:ff9b::/96")
	for s, ok := range map[string]bool{
		"10.1.2.3": true, "::ffff:10.1.2.3": true, "127.0.0.1": true, "fd00::1": true,
		"10.2.0.1": false, "127.0.0.2": false, "::1": false, "64:ff9b::192.168.0.1": false,
	} {
		require.Equal(t, ok, g.Check(netip.MustParseAddr(s)) == nil, s)
	}
	_, err := egress.New([]string{"localhost"})
	require.ErrorContains(t, err, `"localhost"`)
}

func get(t *testing.T, g *egress.Guard, url string) (*http.Response, error) {
	c := g.Client(nil)
	defer c.Close()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	require.NoError(t, err)
	resp, err := c.Do(r)
	if err == nil {
		require.NoError(t, resp.Body.Close())
	}
	return resp, err
}

func TestTheResolvedAddressIsChecked(t *testing.T) {
	var calls atomic.Int32
	s := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { calls.Add(1) }))
	defer s.Close()
	url := strings.Replace(s.URL, "127.0.0.1", "planted:planted@localhost", 1) + "/planted?planted"

	_, err := get(t, guard(t), url)
	require.Equal(t, egress.ReasonRefused, store.ReasonOf(err), "%v", err)
	require.NotContains(t, err.Error(), "planted")
	require.Zero(t, calls.Load())

	_, err = get(t, guard(t, "127.0.0.1"), url)
	require.NoError(t, err)
	require.EqualValues(t, 1, calls.Load())

	_, err = guard(t, "0.0.0.0/0").DialContext(t.Context(), "unix", "/run/docker.sock")
	require.Equal(t, egress.ReasonRefused, store.ReasonOf(err))
}

func TestRedirectsAreNotFollowed(t *testing.T) {
	s := httptest.NewServer(http.RedirectHandler("/elsewhere", http.StatusTemporaryRedirect))
	defer s.Close()
	resp, err := get(t, guard(t, "127.0.0.1"), s.URL)
	require.NoError(t, err)
	require.Equal(t, http.StatusTemporaryRedirect, resp.StatusCode)
}
