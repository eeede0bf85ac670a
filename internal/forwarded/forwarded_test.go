package forwarded

import (
	"crypto/tls"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyTrustedProxiesAreBelieved(t *testing.T) {
	proxies, err := Parse([]string{"10.0.0.0/8", " ::1"})
	require.NoError(t, err)
	for name, c := range map[string]struct {
		peer, hops, proto string
		tls               bool
		addr, host        string
		secure            bool
	}{
		"a stranger":           {"192.0.2.9:1", "10.1.1.1", "https", false, "192.0.2.9:1", "inner", false},
		"a proxy":              {"10.0.0.1:1", "192.0.2.7", "https", false, "192.0.2.7:0", "outer", true},
		"a made-up first hop":  {"10.0.0.1:1", "127.0.0.1, 192.0.2.7", "https", false, "192.0.2.7:0", "outer", true},
		"two proxies":          {"[::1]:1", "2001:db8::7, 10.0.0.2", "https, https", false, "[2001:db8::7]:0", "outer", true},
		"a hop with a port":    {"10.0.0.1:1", "192.0.2.7:99", "HTTPS", false, "192.0.2.7:0", "outer", true},
		"an unreadable hop":    {"10.0.0.1:1", "unknown", "https", false, "0.0.0.0:0", "outer", true},
		"TLS after plain HTTP": {"10.0.0.1:1", "192.0.2.7", "http", true, "192.0.2.7:0", "outer", false},
		"a made-up scheme":     {"10.0.0.1:1", "192.0.2.7", "https, http", false, "192.0.2.7:0", "outer", false},
		"the proxy itself":     {"10.0.0.1:1", "", "", true, "10.0.0.1:1", "outer", true},
	} {
		r := httptest.NewRequest("GET", "http://inner/", nil)
		r.RemoteAddr = c.peer
		r.Header.Set("X-Forwarded-For", c.hops)
		r.Header.Set("X-Forwarded-Proto", c.proto)
		r.Header.Set("X-Forwarded-Host", "outer")
		if c.tls {
			r.TLS = &tls.ConnectionState{}
		}
		r = proxies.Resolve(r)
		require.Equal(t, []any{c.addr, c.host, c.secure}, []any{r.RemoteAddr, r.Host, Secure(r)}, name)
	}
	_, err = Parse([]string{"proxy.example.com"})
	require.ErrorContains(t, err, "not an IP address")
}

func request(peer string, headers ...string) *http.Request {
	r := httptest.NewRequest("GET", "http://inner/", nil)
	r.RemoteAddr = peer
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Add(pair[0], pair[1])
	}
	return r
}

func TestForwardedRequestIsNeverLocal(t *testing.T) {
	trusted, err := Parse([]string{"127.0.0.1"})
	require.NoError(t, err)
	for _, proxies := range []Proxies{nil, trusted} {
		direct := proxies.Resolve(request("127.0.0.1:1"))
		require.True(t, FromThisHost(direct))
		require.True(t, FromThisHost(request("").WithContext(Inherit(t.Context(), direct))))
		for _, name := range append([]string{"X-Forwarded-For", "x-forwarded-proto", "X-Forwarded-Host", "X-Forwarded-Port", "X-Real-IP"}, marks...) {
			for _, value := range []string{"127.0.0.1", "for=127.0.0.1", "192.0.2.7", ""} {
				r := proxies.Resolve(request("127.0.0.1:1", name, value))
				require.False(t, Private(r), "%s: %s", name, value)
				onBehalf := request(r.RemoteAddr).WithContext(Inherit(t.Context(), r))
				require.False(t, Private(onBehalf), "on behalf of %s: %s", name, value)
			}
		}
	}
}

func TestOtherForwardingHeaders(t *testing.T) {
	proxies, err := Parse([]string{"10.0.0.0/8"})
	require.NoError(t, err)
	for _, c := range []struct {
		headers []string
		addr    string
		secure  bool
	}{
		{[]string{"X-Real-IP", "192.0.2.7", "X-Forwarded-Proto", "https"}, "192.0.2.7:0", true},
		{[]string{"Forwarded", "for=192.0.2.7;proto=https"}, "192.0.2.7:0", true},
		{[]string{"Forwarded", `For="[2001:db8::7]"; proto=http, for=10.0.0.2;proto=https`}, "[2001:db8::7]:0", false},
		{[]string{"Forwarded", `for="[2001:db8::7]:99"`}, "[2001:db8::7]:0", false},
		{[]string{"Forwarded", `for="10.1.1.1, for=192.0.2.7`}, "192.0.2.7:0", false},
		{[]string{"Forwarded", "for=10.1.1.1, for=_hidden"}, "0.0.0.0:0", false},
		{[]string{"Forwarded", "for=10.1.1.1;proto=https", "X-Real-IP", "192.0.2.7"}, "192.0.2.7:0", false},
		{[]string{"Forwarded", "for=10.1.1.1;proto=https", "X-Real-IP", "10.1.1.1", "X-Forwarded-For", "192.0.2.7"}, "192.0.2.7:0", false},
	} {
		r := proxies.Resolve(request("10.0.0.1:1", c.headers...))
		require.Equal(t, []any{c.addr, c.secure}, []any{r.RemoteAddr, Secure(r)}, "%q", c.headers)
		r = proxies.Resolve(request("198.51.100.1:1", c.headers...))
		require.Equal(t, []any{"198.51.100.1:1", false}, []any{r.RemoteAddr, Secure(r)}, "%q", c.headers)
	}
}

func TestTLSOfTheProxyIsNotTheClients(t *testing.T) {
	r := request("10.0.0.1:1", "X-Forwarded-Proto", "http")
	r.TLS = &tls.ConnectionState{}
	require.NotNil(t, TLS(r))
	require.Nil(t, TLS(Proxies{netip.MustParsePrefix("10.0.0.0/8")}.Resolve(r)))
}
