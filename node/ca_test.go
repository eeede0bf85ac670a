package node

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

func TestCAIsRotatedWhileANodeIsDown(t *testing.T) {
	t.Parallel()
	c := startProcesses(t, "a1", "b1", "c1")
	ctx, a := t.Context(), c.nodes[0]
	first, err := LoadIdentity(c.cfgs[1].Dir)
	require.NoError(t, err)
	generation := func(want uint32, nodes ...*Node) {
		for _, n := range nodes {
			require.Eventually(t, func() bool { return n.certificates.generation.Load() == want }, time.Minute, 20*time.Millisecond, n.Name())
		}
	}
	c.stops[2]()
	require.NoError(t, a.RotateCA(ctx))
	generation(1, a, c.nodes[1])
	require.Equal(t, store.KindConflict, store.KindOf(a.RotateCA(ctx)), "the first one waits for c1")
	require.NoError(t, callAs(ctx, first, a), "the former CA is still trusted")
	c.start(2)
	generation(2, c.nodes...)
	require.Error(t, callAs(ctx, first, a), "and now it is not")
	published, err := os.ReadFile(filepath.Join(c.cfgs[2].Dir, CAFile))
	require.NoError(t, err)
	require.NotEqual(t, first.CACert, string(published))

	c.restart(0, 0)
	require.NoError(t, c.nodes[0].Root().Sync(ctx))
	late := configOf(t, c.dir, "d1", "d")
	require.NoError(t, Join(ctx, late, c.token), "a token with the former fingerprint follows the link")
	d, _, _ := serve(t, late, time.Now)
	await(t, d.Ready())
}

// callAs makes a new connection to a node with the certificate of an identity.
func callAs(ctx context.Context, id *Identity, to *Node) error {
	creds, err := pki.NewCredentials([]byte(id.CACert), []byte(id.Cert), []byte(id.Key), time.Now)
	if err != nil {
		return err
	}
	config := creds.TLS()
	config.ServerName = fabric.NodeName(to.ID())
	reply, err := fabric.CallOpen(ctx, to.cfg.Listen, config, rpc.IdentityPresence.Number, &fabric.Message{})
	reply.Release()
	return err
}

func TestFormerCASignsNothing(t *testing.T) {
	c := &certificates{member: founder(t)}
	sealed, err := seal(c.clusterKey(), caLabel, []byte(c.id.CAKey))
	require.NoError(t, err)
	cluster := &pb.ClusterRow{CaCert: c.CA(), CaKeySealed: sealed}
	_, err = c.sign(cluster, 2, newPublicKey(t))
	require.NoError(t, err)
	c.generation.Store(1)
	_, err = c.sign(cluster, 2, newPublicKey(t))
	require.Equal(t, store.KindUnavailable, store.KindOf(err))
}
