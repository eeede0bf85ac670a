package remote

import (
	"context"
	"crypto/tls"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/remote"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
	"github.com/cairn-storage/cairn/store/storetest"
)

const region = "eu-north-1"

// onFiles is the suite's machine for filesystems.
type onFiles struct{ storetest.Machine }

func (onFiles) Kind() store.Kind { return store.KindFile }

// cluster is a store with users, whose nodes are servers on loopback.
type cluster struct {
	t     testing.TB
	store store.Relay
	users *iam.Service
	keys  *kms.Service
	ca    *pki.CA
	print []byte
	key   [32]byte
	root  sigv4.AccessKey
	nodes placement.NodeID
}

func newCluster(t testing.TB, st store.Relay) *cluster {
	c := &cluster{t: t, store: st, key: [32]byte{1, 2, 3}}
	c.users, c.keys = iam.New(st, c.key), kms.New(st, c.key)
	c.root = sigv4.AccessKey{ID: "AKIAROOT", Secret: "root's secret"}
	require.NoError(t, c.users.EnsureRoot(context.Background(), c.root.ID, c.root.Secret))
	var err error
	c.ca, err = pki.NewCA(time.Now())
	require.NoError(t, err)
	c.print, err = pki.Fingerprint(c.ca.CertPEM)
	require.NoError(t, err)
	return c
}

func inMemory(t testing.TB) (*cluster, *memstore.Store) {
	st := memstore.New(onFiles{})
	return newCluster(t, st), st
}

// user makes a user with an access key.
func (c *cluster) user(name string) (id string, key sigv4.AccessKey) {
	u, err := c.users.CreateAccount(context.Background(), name)
	require.NoError(c.t, err)
	k, err := c.users.CreateKey(context.Background(), name)
	require.NoError(c.t, err)
	return u.CanonicalID, sigv4.AccessKey{ID: k.ID, Secret: k.Secret}
}

func (c *cluster) filesystem(name, owner string) {
	_, err := c.store.CreateName(context.Background(), store.Name{Kind: store.NameFilesystem, Name: name, Owner: owner})
	require.NoError(c.t, err)
}

func (c *cluster) tls() *tls.Config {
	c.nodes++
	key, keyPEM, err := pki.NewKey()
	require.NoError(c.t, err)
	public, err := pki.PublicKey(key)
	require.NoError(c.t, err)
	cert, err := c.ca.SignNode(c.nodes, public, time.Now())
	require.NoError(c.t, err)
	creds, err := pki.NewCredentials(c.ca.CertPEM, cert, keyPEM, time.Now)
	require.NoError(c.t, err)
	return creds.TLS()
}

func (c *cluster) config(st store.Relay) Config {
	return Config{
		Addr: "127.0.0.1:0", TLS: c.tls(), Store: st, Users: c.users, Keys: c.keys, Region: region, Key: c.key,
		Clock: time.Now, Logger: slog.New(slog.DiscardHandler),
	}
}

// node starts a node that serves st.
func (c *cluster) node(st store.Relay) *Server { return c.start(c.config(st)) }

func (c *cluster) start(cfg Config) *Server {
	s, err := Start(cfg)
	require.NoError(c.t, err)
	c.t.Cleanup(func() { _ = s.http.Close(); require.NoError(c.t, s.Close()) })
	return s
}

func (c *cluster) client(key sigv4.AccessKey, fs string, nodes ...string) (*remote.Client, error) {
	return remote.Open(context.Background(), remote.ClientConfig{Nodes: nodes, CA: c.print, Service: guard.Login{Region: region, Key: key}, Filesystem: fs, InOrder: true})
}

// open opens a filesystem; the first of nodes is the one that is used first.
func (c *cluster) open(key sigv4.AccessKey, fs string, nodes ...string) *remote.Client {
	cl, err := c.client(key, fs, nodes...)
	require.NoError(c.t, err)
	c.t.Cleanup(cl.Close)
	return cl
}

// The suite's machine understands these.
func add(key string) []byte { return append([]byte{1, 'a', byte(len(key))}, key...) }
func get(key string) []byte { return append([]byte{1, 'g', byte(len(key))}, key...) }
func bind(key string, refs ...store.Ref) []byte {
	b := append([]byte{1, 'b', byte(len(key))}, key...)
	list := store.AppendRefs(nil, refs)
	return append(append(b, byte(len(list))), list...)
}
