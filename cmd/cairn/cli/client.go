package cli

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/store"
)

// cluster is a client of the admin API, plus what the cluster's directory
// revealed. dir and s3 are empty if the cluster was selected by address.
type cluster struct {
	*client.Client
	dir string
	s3  string // the S3 endpoint
}

// defaultDir is where `cairn dev` keeps its data, and where other commands look
// for a cluster.
const defaultDir = "./cairn-data"

// packageDir is the node's directory in the packages' configuration.
const packageDir = "/var/lib/cairn"

// locate returns the address, context or directory of the cluster, and where that came from.
func (g *global) locate(cs *contexts) (at, how string) {
	_, noDev := os.Stat(filepath.Join(defaultDir, client.ServerInfoFile))
	_, noNode := os.Stat(filepath.Join(packageDir, "node.json"))
	switch env := os.Getenv("CAIRN_ADMIN"); {
	case g.admin != "":
		_, at, _ = splitClusterID(g.admin, cs)
		return at, "--admin"
	case env != "":
		_, at, _ = splitClusterID(env, cs)
		return at, "CAIRN_ADMIN"
	case noDev == nil:
	case cs.Current != "":
		return cs.Current, "the context " + cs.Current
	case noNode == nil || errors.Is(noNode, os.ErrPermission):
		return packageDir, packageDir
	}
	return defaultDir, defaultDir
}

// uncheckedClient finds the cluster; see [global.locate].
func (g *global) uncheckedClient() (*cluster, error) {
	cs, err := loadContexts()
	if err != nil {
		return nil, err
	}
	at, how := g.locate(cs)
	g.adminSource = how
	token := os.Getenv("CAIRN_ADMIN_TOKEN")
	if saved := cs.find(at); saved != nil {
		return saved.open(token)
	}
	if st, err := os.Stat(at); err == nil && st.IsDir() || how == defaultDir {
		return clusterIn(at)
	}
	if !strings.Contains(at, "://") {
		at = "http://" + at
	}
	u, err := url.Parse(at)
	if err != nil || u.Host == "" {
		return nil, usagef("%s: %q is neither an address nor a directory", how, at)
	}
	direct := savedContext{URL: "http://" + u.Host}
	if u.Scheme == "https" {
		direct.URL = "https://" + u.Host
		direct.keyFromEnv()
		if err := direct.trustFrom(os.Getenv("CAIRN_ADMIN_FINGERPRINT"), os.Getenv("CAIRN_ADMIN_CA")); err != nil {
			return nil, err
		}
	}
	return direct.open(token)
}

// connected returns the RunE of a command that begins by finding the cluster.
func (g *global) connected(run func(*cobra.Command, *cluster, []string) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		api, err := g.client()
		if err != nil {
			return err
		}
		return run(c, api, args)
	}
}

// clusterIn returns a client of the server that runs in dir.
func clusterIn(dir string) (*cluster, error) {
	info, err := client.ReadServerInfo(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil, &store.Error{
			Op: "find the cluster", Kind: store.KindUnavailable, Resource: dir, Err: errors.New("no server is running there"),
			Hint: "start one with `cairn dev`, or select another with --admin or CAIRN_ADMIN",
		}
	}
	if errors.Is(err, os.ErrPermission) {
		return nil, fmt.Errorf("find the cluster: %w (use sudo, or `cairn login`)", err)
	}
	if err != nil {
		return nil, err
	}
	api, err := newClient(client.Config{Address: info.URL, Token: info.Token}, nil)
	return &cluster{Client: api, dir: dir, s3: info.S3}, err
}

func newClient(cfg client.Config, trust *tls.Config) (*client.Client, error) {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.MaxIdleConns, t.MaxIdleConnsPerHost = 256, 256 // a migration may have this many requests in flight
	t.TLSClientConfig = trust
	if !strings.HasPrefix(cfg.Address, "https:") && isThisHost(cfg.Address) {
		t.Proxy = nil
	}
	cfg.HTTPClient = &http.Client{Transport: t}
	return client.New(cfg)
}

// isThisHost reports whether a URL has an address of this host, so that a proxy must not see its token.
func isThisHost(address string) bool {
	u, err := url.Parse(address)
	if err != nil {
		return false
	}
	ip := net.ParseIP(u.Hostname())
	own, _ := net.InterfaceAddrs()
	return ip.IsUnspecified() || slices.ContainsFunc(own, func(a net.Addr) bool {
		prefix, ok := a.(*net.IPNet)
		return ok && prefix.IP.Equal(ip)
	})
}

// isUnreachable reports whether err means that the admin API sent no response.
func isUnreachable(err error) bool {
	e, ok := errors.AsType[*client.Error](err)
	return ok && e.Kind == client.KindUnavailable && e.StatusCode == 0 && errors.As(e.Err, new(*net.OpError))
}

// asStoreError makes the kind of a client error visible to [store.KindOf], for
// code that does not know the client. It returns other errors unchanged.
func asStoreError(err error) error {
	if e, ok := errors.AsType[*client.Error](err); ok && !errors.As(err, new(*store.Error)) {
		return &cmderr.Said{Text: err.Error(), Kind: store.ErrKind(e.Kind)}
	}
	return err
}
