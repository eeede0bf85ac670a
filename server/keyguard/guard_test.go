package keyguard

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// cluster is the guards of some nodes, and their registry.
type cluster struct {
	t      *testing.T
	names  store.Names
	epoch  uint64
	lost   []string
	guards map[string]*Guard
}

func newCluster(t *testing.T) *cluster {
	return &cluster{t: t, names: memstore.New(), guards: map[string]*Guard{}}
}

func (c *cluster) Epoch() (uint64, <-chan struct{}) { return c.epoch, nil }

func (c *cluster) EachName(kind store.NameKind, f func(store.Name)) {
	all, _ := c.names.ListNames(context.Background(), kind, "", "", 100)
	for _, n := range all {
		f(n)
	}
}

// start starts or restarts a node.
func (c *cluster) start(name string, keys ...rootkey.Key) error {
	g := New(Config{Keys: keys, Lost: c.lost, Registry: c, Logger: slog.New(slog.DiscardHandler), Peers: func(context.Context) (peers []Peer) {
		for other, g := range c.guards {
			if other != name {
				peers = append(peers, Peer{Name: other, Report: g.Report()})
			}
		}
		return peers
	}})
	c.t.Cleanup(g.Close)
	delete(c.guards, name)
	if err := g.Admit(c.t.Context()); err != nil {
		return err
	}
	c.guards[name] = g
	return nil
}

// createKey stores a KMS key through a node, and returns the name of the root key that wraps it.
func (c *cluster) createKey(node string) string {
	g := c.guards[node]
	g.latest.Load().at = time.Time{}
	k, err := kms.New(c.names, [32]byte{}, g.Ring()...).Create(c.t.Context(), kms.Spec{})
	require.NoError(c.t, err)
	c.epoch++
	return k.RootKey
}

// test waits for a new test of a node's key service, and returns why it failed.
func (c *cluster) test(node string) string {
	g := c.guards[node]
	g.services.at = time.Time{}
	if done := g.services.refresh(); done != nil {
		<-done
	}
	return g.Report().Keys[0].Error
}

// startVault runs a transit engine whose key is made of one repeated byte.
func startVault(t *testing.T, secret byte) (rootkey.Key, *httptest.Server) {
	key := rootkey.OfCluster([32]byte{secret})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var data struct {
			Plaintext  []byte `json:"plaintext,omitempty"`
			Ciphertext []byte `json:"ciphertext,omitempty"`
			Bound      []byte `json:"associated_data,omitempty"`
		}
		err := json.NewDecoder(r.Body).Decode(&data)
		if err == nil && strings.Contains(r.URL.Path, "/encrypt/") {
			data.Ciphertext, err = key.Wrap(r.Context(), data.Plaintext, data.Bound)
		} else if err == nil {
			data.Plaintext, err = key.Unwrap(r.Context(), data.Ciphertext, data.Bound)
		}
		if err != nil {
			w.WriteHeader(http.StatusBadRequest)
		}
		_ = json.NewEncoder(w).Encode(map[string]any{"data": data})
	}))
	t.Cleanup(server.Close)
	token := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(token, []byte("token"), 0o600))
	vault, err := rootkey.Vault(server.URL+"/v1/transit/keys/cairn", token)
	require.NoError(t, err)
	return vault, server
}

func TestAFirstKeyWrapsOnceAllNodesHaveIt(t *testing.T) {
	c := newCluster(t)
	keys, err := rootkey.Parse(strings.Repeat("1a", 32))
	require.NoError(t, err)
	for _, name := range []string{"a", "b", "c"} {
		require.NoError(t, c.start(name))
	}
	for _, name := range []string{"a", "b", "c"} {
		require.Equal(t, rootkey.Derived, c.createKey("a"))
		require.NoError(t, c.start(name, keys...))
	}
	require.Equal(t, keys[0].Name(), c.createKey("a"))
	require.ErrorContains(t, c.start("b"), keys[0].Name())
}

func TestAKeyThatOnlyStoodInCanBeRemoved(t *testing.T) {
	c := newCluster(t)
	keys, err := rootkey.Parse(strings.Repeat("1a", 32) + " " + strings.Repeat("2b", 32))
	require.NoError(t, err)
	for _, ring := range []rootkey.Ring{keys[1:], keys} {
		for _, name := range []string{"a", "b", "c"} {
			require.NoError(t, c.start(name, ring...))
		}
	}
	require.NoError(t, c.start("c", keys[0]))
	require.Equal(t, keys[0].Name(), c.createKey("a"))
}

func TestAnotherVaultIsRejectedButAnUnreachableOneIsNot(t *testing.T) {
	c := newCluster(t)
	right, _ := startVault(t, 1)
	other, _ := startVault(t, 2)
	unreachable, stopped := startVault(t, 1)
	stopped.Close()
	for _, name := range []string{"a", "b"} {
		require.NoError(t, c.start(name, right))
		require.Empty(t, c.test(name))
	}
	require.ErrorContains(t, c.start("c", other), "in another Vault")
	require.NoError(t, c.start("c", unreachable))
	require.NotEmpty(t, c.test("c"))
}

func TestAVaultThatCannotUnwrapTheStoredKeysIsReported(t *testing.T) {
	c := newCluster(t)
	right, _ := startVault(t, 1)
	other, _ := startVault(t, 2)
	require.NoError(t, c.start("a", right))
	c.createKey("a")
	require.Empty(t, c.test("a"))
	require.NoError(t, c.start("a", other))
	require.Contains(t, c.test("a"), "decrypt")
}

func TestANodeWithAWrongKeyWrapsNothingUnlessTheRightOneIsLost(t *testing.T) {
	keys, err := rootkey.Parse(strings.Repeat("1a", 32) + " " + strings.Repeat("2b", 32))
	require.NoError(t, err)
	vault, _ := startVault(t, 1)
	otherVault, _ := startVault(t, 2)
	for name, x := range map[string]struct {
		right rootkey.Key
		wrong rootkey.Ring
	}{
		"another key":   {keys[0], keys[1:]},
		"no key":        {keys[0], nil},
		"another Vault": {vault, rootkey.Ring{otherVault}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			require.NoError(t, c.start("a", x.right))
			c.createKey("a")

			require.NoError(t, c.start("a", x.wrong...))
			_, err := c.guards["a"].Ring().Wrap(t.Context(), []byte("secret"), nil)
			require.ErrorContains(t, err, x.right.Name())
			require.ErrorContains(t, err, "encryption.lost_keys")

			require.NoError(t, c.start("a", x.right))
			require.Equal(t, x.right.Name(), c.createKey("a"))

			c.lost = []string{x.right.Name()}
			require.NoError(t, c.start("a", x.wrong...))
			c.createKey("a")
		})
	}
}
