package admin

import (
	"context"
	"crypto/tls"
	"log/slog"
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
		return s.authenticate(r, "GET /v1/status", &audit.Call{}) == nil
	}
	for _, allow := range []bool{false, true} {
		s := &Server{token: "secret", cfg: Config{AllowHTTP: allow, Logger: slog.New(slog.DiscardHandler)}}
		require.True(t, admits(s, "127.0.0.1", false))
		require.True(t, admits(s, "192.0.2.1", false), "the host's own address")
		require.True(t, admits(s, "192.0.2.2", true))
		require.Empty(t, s.PlainClient())
		require.Equal(t, allow, admits(s, "192.0.2.2", false))
		require.Equal(t, allow, s.PlainClient() == "192.0.2.2")
	}
}

// A new route that is not GET is for administrators, unless someone decides otherwise here.
func TestReadOnlyRoutes(t *testing.T) {
	var posts, closed []string
	for _, pattern := range routePatterns(t) {
		if get, read := pattern[:4] == "GET ", actionOf(pattern) != actionAdminister; !get && read {
			posts = append(posts, pattern)
		} else if get && !read {
			closed = append(closed, pattern)
		}
	}
	require.ElementsMatch(t, questions, posts)
	require.ElementsMatch(t, []string{
		"GET /v1/snapshots/{id}/chunks/{chunk}", "GET /debug/pprof/", "GET /debug/pprof/profile", "GET /debug/pprof/trace", "GET /debug/pprof/symbol",
		"GET /v1/nodes/{name}/diagnostics", "GET /v1/trace",
	}, closed)
}

func TestNarrowActionsNameRoutes(t *testing.T) {
	for _, routes := range narrowActions {
		require.Subset(t, routePatterns(t), routes)
	}
}
