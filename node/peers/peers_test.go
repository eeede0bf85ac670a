package peers_test

import (
	"crypto/tls"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/peers"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/storetest"
)

func TestInproc(t *testing.T) {
	network := fabric.NewNetwork()
	writer := uint32(0)
	storetest.RunPeers(t, 3, func(t testing.TB, node int) store.Peers {
		writer++
		f := network.Join(placement.NodeID(node + 1))
		t.Cleanup(f.Close)
		return peers.New(f, writer, three)
	})
}

func three() []placement.NodeID { return []placement.NodeID{1, 2, 3} }

func TestGRPC(t *testing.T) {
	ca, err := pki.NewCA(time.Now())
	require.NoError(t, err)
	addrs := map[placement.NodeID]string{}
	running := map[placement.NodeID]*fabric.GRPC{}
	writer := uint32(0)
	storetest.RunPeers(t, 3, func(t testing.TB, node int) store.Peers {
		writer++
		id := placement.NodeID(node + 1)
		if before := running[id]; before != nil {
			before.Close()
		}
		l, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		f := fabric.NewGRPC(id, nodeTLS(t, ca, id))
		done := make(chan struct{})
		go func() { defer close(done); _ = f.Serve(l) }()
		t.Cleanup(func() { f.Close(); <-done })
		running[id], addrs[id] = f, l.Addr().String()
		for from, f := range running {
			for to, addr := range addrs {
				if from != to {
					f.SetPeer(to, addr)
				}
			}
		}
		return peers.New(f, writer, three)
	})
}

func nodeTLS(t testing.TB, ca *pki.CA, id placement.NodeID) *tls.Config {
	key, keyPEM, err := pki.NewKey()
	require.NoError(t, err)
	pub, err := pki.PublicKey(key)
	require.NoError(t, err)
	cert, err := ca.SignNode(id, pub, time.Now())
	require.NoError(t, err)
	creds, err := pki.NewCredentials(ca.CertPEM, cert, keyPEM, time.Now)
	require.NoError(t, err)
	return creds.TLS()
}

func TestNames(t *testing.T) {
	f := fabric.NewNetwork().Join(1)
	defer f.Close()
	p := peers.New(f, 7, three)
	require.Equal(t, "1.7", p.Self())
	for _, bad := range []string{"", "1", "a.b", "1.7.8", "1.99999999999"} {
		_, err := p.Call(t.Context(), bad, store.KindBlock, nil)
		require.True(t, store.Is(err, store.KindInvalid), "%q: %v", bad, err)
	}
	_, err := p.Call(t.Context(), "1.8", store.KindBlock, nil)
	require.True(t, store.Is(err, store.KindUnavailable), "%v", err)
	require.Empty(t, store.ReasonOf(err), "a process that is yet to come is not gone")
}
