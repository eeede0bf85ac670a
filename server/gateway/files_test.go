package gateway

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/store/memstore"
)

// Mounts are told of the nodes that are up, and of the one that they asked first.
func TestAddressesOfNodesThatAreUp(t *testing.T) {
	ca, err := pki.NewCA(time.Now())
	require.NoError(t, err)
	keyPair, keyPEM, err := pki.NewKey()
	require.NoError(t, err)
	public, err := pki.PublicKey(keyPair)
	require.NoError(t, err)
	cert, err := ca.SignNode(1, public, time.Now())
	require.NoError(t, err)
	creds, err := pki.NewCredentials(ca.CertPEM, cert, keyPEM, time.Now)
	require.NoError(t, err)

	st, peers := memstore.New(fsm.New()), memstore.NewPeers()
	users := iam.New(st, [32]byte{1})
	start := func(node, addr string) (*Files, *memstore.Process) {
		p := peers.Start(node)
		f, err := StartFiles(FilesConfig{Addr: addr, Host: node, Credentials: creds, Store: st, Peers: p, IAM: users, Logger: slog.New(slog.DiscardHandler)})
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, f.Close()) })
		return f, p
	}
	a, _ := start("a1", "127.0.0.1:0")
	b, down := start("b1", "127.0.0.1:0")
	c, _ := start("c1", ":0")
	none, _ := start("d1", "")
	require.Regexp(t, `^c1:[0-9]+$`, c.Addr())
	require.Empty(t, none.Addr())
	for _, f := range []*Files{a, b, c} {
		all := f.Addresses(t.Context())
		require.Equal(t, f.Addr(), all[0])
		require.ElementsMatch(t, []string{a.Addr(), b.Addr(), c.Addr()}, all)
	}
	down.Kill()
	require.Equal(t, []string{c.Addr(), a.Addr()}, c.Addresses(t.Context()))
	require.ElementsMatch(t, []string{c.Addr(), a.Addr()}, none.Addresses(t.Context()))
}
