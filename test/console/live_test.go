package console

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAPageSaysSoonThatItsNodeHangs(t *testing.T) {
	c := start(t, oneNode...)
	node, err := url.Parse(c.Admin)
	require.NoError(t, err)
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(node)
		r.Out.Host = r.In.Host
	}}
	var hanging atomic.Bool
	resumed := make(chan struct{})
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if hanging.Load() {
			<-resumed
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(front.Close)
	resume := sync.OnceFunc(func() { close(resumed) })
	defer resume()

	b := newBrowser(t, front.URL)
	b.signIn(rootKey)
	b.open("/")
	require.NotContains(t, b.text(), "out of date")

	hanging.Store(true)
	began := time.Now()
	b.awaitText("the page is out of date")
	require.Less(t, time.Since(began), 20*time.Second, "the notice must not wait for the request's timeout")

	resume()
	b.await(`document.getElementById("stale").hidden`)
}
