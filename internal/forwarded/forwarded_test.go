package forwarded

import (
	"crypto/tls"
	"net/http/httptest"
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
