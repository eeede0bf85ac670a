package console

import (
	"net/http"
	"net/http/httptest"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/internal/forwarded"
)

func TestOtherHostsMustUseTLS(t *testing.T) {
	proxies, err := forwarded.Parse([]string{"10.0.0.9"})
	require.NoError(t, err)
	c := New(Config{Proxies: proxies})
	for _, x := range []struct {
		method, url, from string
		want              int
	}{
		{"GET", "http://node:9001/login?next=%2Fkms", "10.0.0.1:1", http.StatusTemporaryRedirect},
		{"POST", "http://node:9001/login", "10.0.0.1:1", http.StatusForbidden},
		{"GET", "https://node:9001/login", "10.0.0.1:1", http.StatusOK},
		{"GET", "http://node:9001/login", "10.0.0.9:1", http.StatusOK},
		{"GET", "http://node:9001/login", "127.0.0.1:1", http.StatusForbidden},
	} {
		r, w := httptest.NewRequest(x.method, x.url, nil), httptest.NewRecorder()
		r.RemoteAddr = x.from
		r.Header.Set("X-Forwarded-Proto", "https")
		c.ServeHTTP(w, r)
		require.Equal(t, x.want, w.Code, "%+v", x)
		if w.Code == http.StatusTemporaryRedirect {
			require.Equal(t, "https://node:9001/login?next=%2Fkms", w.Header().Get("Location"))
		}
	}
}

func TestAdminAPIKeepsItsRoutes(t *testing.T) {
	c := New(Config{})
	for _, path := range []string{"/v1/status", "/v1/buckets", "/metrics", "/healthz", "/readyz", "/debug/pprof/", "/unknown"} {
		require.False(t, c.Serves(httptest.NewRequest(http.MethodGet, path, nil)), path)
	}
}

func TestShellReadsWhatWasQuoted(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		word := rapid.StringOf(rapid.RuneFrom([]rune("aF0 '\"\\$`!*?~#=&;|<>(){}[]\n\r\t\x01\x7f-é\u202e🙂"))).Draw(t, "word")
		out, err := exec.Command("bash", "-c", sh("printf [%s]", word)).Output()
		require.NoError(t, err)
		require.Equal(t, "["+word+"]", string(out))
	})
}
