package console

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSignpost(t *testing.T) {
	for _, x := range []struct{ public, admin, want string }{
		{"", "http://[::]:9001", "https://node:9001/"},
		{"", "http://10.0.0.1:9001", "https://10.0.0.1:9001/"},
		{"https://console.example", "http://127.0.0.1:9001", "https://console.example/"},
		{"", "http://127.0.0.1:9001", ""},
	} {
		w := httptest.NewRecorder()
		New(Config{URL: x.public}).Signpost(x.admin).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://node:9000/", nil))
		require.Equal(t, x.want, w.Header().Get("Location"))
		require.Equal(t, x.want == "", strings.Contains(w.Body.String(), "ssh -L 9001:127.0.0.1:9001 node"))
	}
	require.Equal(t, "http://127.0.0.1:9001", New(Config{}).URL("http://[::]:9001", ""))
}

func TestCommandsNameTheCluster(t *testing.T) {
	v := &visit{console: New(Config{Region: "r", Identity: restoredTwice}), r: httptest.NewRequest(http.MethodGet, "https://node:9001/", nil)}
	require.Equal(t, "aws --endpoint-url https://S3-ADDRESS.invalid --region r s3 ls", v.Command("aws s3 ls"))
	v.console.cfg.S3URL = "https://s3.example"
	require.Equal(t, "x=$(aws --endpoint-url https://s3.example --region r s3 ls '$(aws --endpoint-url ')", v.Command("x=$(aws s3 ls '$(aws --endpoint-url ')"))
	require.Empty(t, v.Command("cairn fs du home"), "a tenant cannot run it")
	v.operator = true
	require.Equal(t, "cairn a --admin 0a1b2c3d.2=https://node:9001 &&\nb", v.Command(allOf("cairn a", "", "b")))
	require.Equal(t, "cairn fs du home --admin 0a1b2c3d.2=https://node:9001", v.Command("cairn fs du home"))
}

func TestEveryRouteSaysWhoIsOfferedIt(t *testing.T) {
	for _, route := range Routes() {
		require.True(t, route.Operator || route.offer != nil || slices.Contains([]string{"/buckets", "/explain"}, route.Path), route.Path)
	}
}

func TestCommandsThroughATunnelDoNotNameLocalhost(t *testing.T) {
	for _, x := range []struct{ peer, advertised, bound, want string }{
		{"127.0.0.1:1", "node.example", "", "node.example"},
		{"127.0.0.1:1", "node.example", "127.0.0.1", "127.0.0.1"},
		{"172.17.0.1:1", "node.example", "", "localhost"}, // a container's published ports
	} {
		v := &visit{console: New(Config{Host: x.advertised, Dev: true}), r: httptest.NewRequest(http.MethodGet, "http://localhost:9001/", nil)}
		v.r.RemoteAddr = x.peer
		v.console.UseAWS(http.NotFoundHandler(), func(host string) string { return "http://" + cmp.Or(x.bound, host) + ":9000" })
		require.Equal(t, "http://"+x.want+":9000", v.s3Endpoint())
		if x.bound != "" {
			require.Contains(t, v.Where("aws s3 ls"), "Only on the host")
		}
	}
}
