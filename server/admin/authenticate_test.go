package admin

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit"
)

func TestOtherHostsNeedTLS(t *testing.T) {
	admits := func(s *Server, remote string, secure bool) bool {
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.ParseIP("192.0.2.1"), Port: 9001})
		r := httptest.NewRequestWithContext(ctx, "GET", "/v1/status", nil)
		r.RemoteAddr = remote + ":40000"
		r.Header.Set("Authorization", "Bearer secret")
		if secure {
			r.TLS = &tls.ConnectionState{}
		}
		return s.auth.authenticate(r, status, &audit.Call{}) == nil
	}
	s := &Server{auth: newAuthenticator(&Config{}, "secret", false)}
	require.True(t, admits(s, "127.0.0.1", false))
	require.True(t, admits(s, "192.0.2.1", false), "the host's own address")
	require.True(t, admits(s, "192.0.2.2", true))
	require.False(t, admits(s, "192.0.2.2", false))
}
