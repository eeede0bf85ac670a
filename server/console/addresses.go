package console

import (
	"cmp"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// URL returns where browsers reach the console. admin is the URL of its listener, and host replaces
// a wildcard address in it.
func (c *Console) URL(admin, host string) string {
	if c.cfg.URL != "" {
		return c.cfg.URL
	}
	bound, port, _ := net.SplitHostPort(strings.TrimPrefix(admin, "http://")) // it is a listener's
	if net.ParseIP(bound).IsUnspecified() {
		bound = cmp.Or(host, "127.0.0.1")
	}
	if isLoopback(bound) {
		return "http://" + net.JoinHostPort(bound, port)
	}
	return "https://" + net.JoinHostPort(bound, port)
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

func hostOf(r *http.Request) string { return (&url.URL{Host: r.Host}).Hostname() }

// Signpost returns the handler for browsers that open the S3 address. admin is as for [Console.URL].
func (c *Console) Signpost(admin string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		to, err := url.Parse(c.URL(admin, hostOf(r)))
		if err != nil {
			http.Error(w, "The host name is not valid.", http.StatusBadRequest)
			return
		}
		if isLoopback(to.Hostname()) && !isLoopback(hostOf(r)) && !forwarded.FromThisHost(r) {
			http.Error(w, fmt.Sprintf("This is the S3 address of Cairn, for S3 clients.\n\nThe web console listens only on the node itself. Run\n\n"+
				"  ssh -L %s:%s %s\n\nand open http://localhost:%[1]s, or ask your operator for the console's address.", to.Port(), to.Host, quote(hostOf(r))), http.StatusForbidden)
			return
		}
		http.Redirect(w, r, to.String()+"/", http.StatusTemporaryRedirect)
	})
}

// s3Endpoint returns the public URL of S3, or else this node's, under the browser's name for it if that is safe.
// A node without S3 gives a name that never resolves, because an empty one would mean Amazon.
func (v *visit) s3Endpoint() string {
	at := v.console.s3URL.Load()
	if at == nil || v.console.cfg.S3URL != "" {
		return cmp.Or(v.console.cfg.S3URL, "https://S3-ADDRESS.invalid")
	}
	if v.mayBeTunneled() {
		return (*at)(cmp.Or(v.console.cfg.Host, "localhost"))
	}
	return (*at)(hostOf(v.r))
}

// mayBeTunneled reports whether the browser's "localhost" may be another host than the node. Its S3
// port can then belong to another cluster.
func (v *visit) mayBeTunneled() bool {
	return isLoopback(hostOf(v.r)) && forwarded.FromThisHost(v.r)
}

// s3OnlyOnNode reports whether the S3 address of commands is right only on the node itself.
func (v *visit) s3OnlyOnNode() bool {
	u, err := url.Parse(v.s3Endpoint())
	return err == nil && v.mayBeTunneled() && isLoopback(u.Hostname())
}

var apiPath = regexp.MustCompile(`^/(v\d+|debug|metrics|healthz|readyz)(/|$)`)

// wantsPage reports whether a browser asks for a path that is not the admin API's.
func wantsPage(r *http.Request) bool {
	return r.Method == http.MethodGet && strings.Contains(r.Header.Get("Accept"), "text/html") && !apiPath.MatchString(r.URL.Path)
}

func showUnknownPath(w http.ResponseWriter, r *http.Request) {
	render(w, r, http.StatusNotFound, ui.Alone("Not found", []any{ui.P("The console has no page at this address."), []ui.Link{primary("Go to the console", "/")}}))
}
