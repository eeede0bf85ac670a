package cli

import (
	"errors"
	"net"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/cairn-storage/cairn/client"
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

// client finds the cluster through --admin, CAIRN_ADMIN or defaultDir.
func (g *global) client() (*cluster, error) {
	at, how := g.admin, "--admin"
	if at == "" {
		at, how = os.Getenv("CAIRN_ADMIN"), "CAIRN_ADMIN"
	}
	if at == "" {
		at, how = defaultDir, defaultDir
	}
	g.adminSource = how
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
	address := "http://" + u.Host
	if u.Scheme == "https" {
		address = "https://" + u.Host
	}
	api, err := newClient(address, os.Getenv("CAIRN_ADMIN_TOKEN"))
	return &cluster{Client: api}, err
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
	if err != nil {
		return nil, err
	}
	api, err := newClient(info.URL, info.Token)
	return &cluster{Client: api, dir: dir, s3: info.S3}, err
}

func newClient(address, token string) (*client.Client, error) {
	t := http.DefaultTransport.(*http.Transport).Clone()
	t.MaxIdleConns, t.MaxIdleConnsPerHost = 256, 256 // a migration may have this many requests in flight
	return client.New(client.Config{Address: address, Token: token, HTTPClient: &http.Client{Transport: t}})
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
		return &saidError{text: err.Error(), kind: store.ErrKind(e.Kind)}
	}
	return err
}

// saidError is an error that the server has worded in full.
type saidError struct {
	text string
	kind store.ErrKind
}

func (e *saidError) Error() string { return e.text }

// Unwrap gives the kind to [exitCode].
func (e *saidError) Unwrap() error { return &store.Error{Kind: e.kind} }
