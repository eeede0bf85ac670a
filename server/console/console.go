package console

import (
	"log/slog"
	"net/http"
	"sync/atomic"

	"github.com/klauspost/compress/gzhttp"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/analyzer"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/session"
	"github.com/cairn-storage/cairn/server/console/ui"
)

// Config is what a console needs.
type Config struct {
	IAM        *iam.Service
	ClusterKey [32]byte
	Identity   func() client.ClusterIdentity // nil: commands have no ID
	Region     string
	Dir        string // the node's directory, as an absolute path
	Host       string // where other hosts reach the node
	URL, S3URL string // the public addresses; empty: those of this node
	Proxies    forwarded.Proxies
	OIDC       *OIDC // nil: only access keys sign in
	Dev        bool  // the admin API can kill and start nodes
	Logger     *slog.Logger
}

// Console is an [http.Handler]. Its methods may be called concurrently.
type Console struct {
	cfg     Config
	mux     *http.ServeMux
	links   *http.ServeMux   // finds the pattern of a link, whatever its method
	routes  map[string]Route // by pattern
	zips    backend.Slots
	origins *http.CrossOriginProtection
	cookies *session.Jar

	signIns, redirects session.Limit

	adminAPI, awsAPIs backend.Endpoint
	s3URL             atomic.Pointer[func(host string) string]
	mounts            backend.Mounts
	restores          restores
	analyzer          atomic.Pointer[analyzer.Analyzer]
	inspector         atomic.Pointer[backend.Inspector]
	audit             atomic.Pointer[audit.Recorder]
	link              atomic.Pointer[signInLink]
}

// New returns a console, which has no API to call yet.
func New(cfg Config) *Console {
	c := &Console{cfg: cfg, mux: http.NewServeMux(), origins: http.NewCrossOriginProtection(), cookies: session.NewJar(cfg.ClusterKey)}
	// Objects are sent as they are, so that their ranges and sizes hold.
	compress, _ := gzhttp.NewWrapper(gzhttp.ContentTypes([]string{"text/html", "text/css", "text/javascript"})) // the option is valid
	c.mux.Handle(ui.AssetPattern, compress(http.HandlerFunc(ui.ServeAsset)))
	c.mux.Handle("GET /login", compress(http.HandlerFunc(c.showSignIn)))
	c.mux.HandleFunc("POST /login", c.signInWithKey)
	c.mux.HandleFunc("GET /login/link", c.signInWithLink)
	c.mux.HandleFunc("GET /login/oidc", c.beginOIDC)
	c.mux.HandleFunc("GET "+callbackPath, c.finishOIDC)
	c.mux.HandleFunc("POST /logout", c.signOut)
	c.links = http.NewServeMux()
	c.routes = map[string]Route{}
	for _, route := range Routes() {
		c.links.Handle(route.Path, c.mux)
		c.routes[route.Path] = route
		for _, method := range route.Methods {
			c.mux.Handle(method+" "+route.Path, compress(c.signedIn(route)))
		}
	}
	return c
}

// UseAdminAPI gives the console the admin API, which must authenticate its calls.
func (c *Console) UseAdminAPI(h http.Handler) { c.adminAPI.Open(h) }

// UseAWS gives the console the AWS APIs. url returns their address for a client that knows this
// node by the given host.
func (c *Console) UseAWS(h http.Handler, url func(host string) string) {
	c.s3URL.Store(&url)
	c.awsAPIs.Open(h)
}

// UseAnalyzer lets the console foresee denials.
func (c *Console) UseAnalyzer(a *analyzer.Analyzer) { c.analyzer.Store(a) }

// UseInspector lets the console foresee other failures. Call it before UseAWS and UseMounts.
func (c *Console) UseInspector(i *backend.Inspector) { c.inspector.Store(i) }

// UseMounts gives the console the way into filesystems.
func (c *Console) UseMounts(server backend.MountServer) { c.mounts.Use(server) }

// StopAWS ends the console's calls of the AWS APIs and its restores, and waits for them.
func (c *Console) StopAWS() {
	c.restores.stop()
	c.awsAPIs.Close()
}

// UseAudit has sign-ins recorded.
func (c *Console) UseAudit(r audit.Recorder) { c.audit.Store(&r) }

// Serves reports whether the console has a page for the request.
func (c *Console) Serves(r *http.Request) bool { return c.hasRoute(r) || wantsPage(r) }

func (c *Console) hasRoute(r *http.Request) bool {
	_, pattern := c.mux.Handler(r)
	return pattern != ""
}

// ServeHTTP implements http.Handler.
func (c *Console) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	r = c.cfg.Proxies.Resolve(r)
	h := w.Header()
	h.Set("Content-Security-Policy", "default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'; object-src 'none'")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
	switch plain := !forwarded.Private(r); {
	case plain && forwarded.ThroughLocalProxy(r): // it may have ended TLS, and then a redirect would never end
		http.Error(w, "Requests through a proxy must use TLS. If this one did, list the proxy in trusted_proxies and have it send X-Forwarded-Proto.", http.StatusForbidden)
	case plain && r.Method == http.MethodGet:
		http.Redirect(w, r, "https://"+r.Host+r.URL.RequestURI(), http.StatusTemporaryRedirect)
	case plain:
		http.Error(w, "Other hosts must use TLS. Open the console with https://.", http.StatusForbidden)
	case c.origins.Check(r) != nil:
		http.Error(w, "The request came from another site, so nothing was changed.", http.StatusForbidden)
	case !c.hasRoute(r):
		showUnknownPath(w, r)
	default:
		c.mux.ServeHTTP(w, r)
	}
}
