package compat

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// adminProxy stands between the CLI and the admin API, and keeps the replies.
type adminProxy struct {
	dir        string // looks like the cluster's directory, but leads to the proxy
	url, token string
	webhook    string // a URL that accepts every request

	mu      sync.Mutex
	replies []reply
}

// reply is a response of the admin API. Failures of all routes count as the route "error".
type reply struct{ route, body string }

func newAdminProxy(t *testing.T, clusterDir string, routes []string) *adminProxy {
	announcement := *readJSON[map[string]any](t, filepath.Join(clusterDir, "admin.json"))
	target, err := url.Parse(announcement["url"].(string))
	require.NoError(t, err)
	p := &adminProxy{dir: t.TempDir(), token: announcement["token"].(string)}

	mux := http.NewServeMux()
	mux.HandleFunc("/webhook", func(http.ResponseWriter, *http.Request) {})
	for _, route := range append([]string{"/"}, routes...) {
		mux.Handle(route, &httputil.ReverseProxy{
			Rewrite:        func(r *httputil.ProxyRequest) { r.SetURL(target) },
			ModifyResponse: func(resp *http.Response) error { return p.keep(route, resp) },
		})
	}
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	p.url, p.webhook = server.URL, server.URL+"/webhook"

	announcement["url"] = p.url
	writeJSON(t, filepath.Join(p.dir, "admin.json"), announcement)
	require.NoError(t, os.Symlink(filepath.Join(clusterDir, "credentials"), filepath.Join(p.dir, "credentials")))
	return p
}

func (p *adminProxy) keep(route string, resp *http.Response) error {
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	resp.Body = io.NopCloser(bytes.NewReader(body))
	if resp.StatusCode >= http.StatusBadRequest {
		route = "error"
	}
	if !strings.Contains(resp.Header.Get("Content-Type"), "json") {
		body = nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.replies = append(p.replies, reply{route, string(body)})
	return err
}

func (p *adminProxy) takeReplies() (replies []reply) {
	p.mu.Lock()
	defer p.mu.Unlock()
	replies, p.replies = p.replies, nil
	return replies
}

func (p *adminProxy) call(t *testing.T, method, path, body string) (status int, reply string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, p.url+path, strings.NewReader(body))
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+p.token)
	return roundTrip(t, req)
}

// probeRoutes adds the routes that the server knows. It calls each with names that do not exist
// and a malformed body, and compares the error with the one for an unknown route.
func (p *adminProxy) probeRoutes(t *testing.T, into surface, routes []string) {
	probe := func(method, path string) string {
		// The parameter keeps the profiling routes from running for 30 seconds.
		status, body := p.call(t, method, path+"?seconds=1", "?")
		return http.StatusText(status) + strings.NewReplacer(method, "", path, "").Replace(body)
	}
	unknown := probe(http.MethodGet, "/v1/unknown")
	for _, route := range routes {
		method, path, _ := strings.Cut(route, " ")
		if probe(method, regexp.MustCompile(`\{\w+\}`).ReplaceAllString(path, "absent")) != unknown {
			into.add("route " + route)
		}
	}
}
