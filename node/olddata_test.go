package node

import (
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// oldVersion is the newest cluster version of release 0.2.0. A node with it as MaxVersion stands in
// for that release. Package test/compat has the real one, and its data.
const oldVersion version.Cluster = 3

// stopAsOldRelease makes the next stop of a node leave its directory and its disks without the records
// of cluster version 4. After that the node is of this release.
func (c *processes) stopAsOldRelease(i int) {
	n, cfg, stop := c.nodes[i], c.cfgs[i], c.stops[i]
	require.Eventually(c.t, func() bool {
		id, err := LoadIdentity(cfg.Dir)
		return err == nil && id.Layout != nil
	}, time.Minute, 20*time.Millisecond)
	c.stops[i] = sync.OnceFunc(func() {
		require.NoError(c.t, n.stored.amend(func(id *Identity) { id.Layout = nil }))
		disks := n.Disks()
		stop()
		require.NoError(c.t, os.RemoveAll(filepath.Join(cfg.Dir, mirrorRecordFile)))
		for _, d := range disks {
			require.NoError(c.t, os.RemoveAll(filepath.Join(d.Path, progressName(n.id.Incarnation))))
		}
		cfg.MaxVersion = 0
	})
}

func startOldCluster(t *testing.T) *processes {
	return startProcessesWith(t, func(cfg *config.Config) { cfg.MaxVersion = oldVersion }, "a1", "b1", "c1")
}

// startNew starts a node with this release, and does not wait for it.
func (c *processes) startNew(i int) *Node {
	c.stops[i]()
	c.cfgs[i].MaxVersion = 0
	c.start(i)
	return c.nodes[i]
}

func TestNewNodeLeavesARunningOldClusterAlone(t *testing.T) {
	t.Parallel()
	c := startOldCluster(t)
	old := c.nodes[1]
	c.stops[0]()
	c.cfgs[0].MaxVersion = 0
	err := rejected(t, c.cfgs[0])
	require.ErrorContains(t, err, "runs an older release")
	require.ErrorContains(t, err, "stop all nodes, install cairn "+version.Release)
	require.NoError(t, old.Root().Sync(t.Context()))
	require.Equal(t, oldVersion, old.ClusterVersion())

	c.restart(0, oldVersion)
	require.Equal(t, oldVersion, c.nodes[0].ClusterVersion(), "it can go back")
}

// The first node of two is the only voter of the root group, and needs no peer for the raise.
func TestNoRaiseWhileAnOlderNonVoterRuns(t *testing.T) {
	t.Parallel()
	c := startProcessesWith(t, func(cfg *config.Config) { cfg.MaxVersion = oldVersion }, "a1", "b1")
	c.stops[0]()
	c.cfgs[0].MaxVersion = 0
	require.ErrorContains(t, rejected(t, c.cfgs[0]), "node b1 runs an older release")
	c.restart(0, oldVersion)
	require.Equal(t, oldVersion, c.nodes[0].ClusterVersion())
}

func TestOldClusterIsRaisedWithoutANodeThatIsDown(t *testing.T) {
	t.Parallel()
	c := startOldCluster(t)
	require.NoError(t, c.nodes[0].Root().PutName(t.Context(), store.NameMetricsToken, "kept", []byte("value")))
	for _, stop := range c.stops {
		stop()
	}
	a := c.startNew(0)
	require.NotZero(t, a.id.SpareWriters)
	writer, err := a.spareWriter()
	require.NoError(t, err)
	require.Zero(t, writer, "it must not start to serve reads without a quorum")
	require.False(t, a.isReady())
	b := c.startNew(1)
	await(t, a.Ready())
	await(t, b.Ready())
	require.Equal(t, version.Max, a.Root().View().Version())
	name, err := b.Root().ReadName(t.Context(), store.NameMetricsToken, "kept")
	require.NoError(t, err)
	require.Equal(t, "value", string(name.Attrs))

	// c1 returns with its old release, and goes on running although it is told to stop.
	c.start(2)
	returned := c.nodes[2]
	last := func() uint64 {
		for _, g := range returned.Groups() {
			if g.ID() == root.Group {
				standing, err := g.Standing()
				require.NoError(t, err)
				return standing.LastIndex
			}
		}
		return 0
	}
	before := last()
	require.NotZero(t, before)
	require.EventuallyWithT(t, func(collect *assert.CollectT) {
		_, err := rpc.HealthReport.Call(t.Context(), a.Fabric(), returned.ID(), nil)
		require.ErrorContains(collect, err, "too old for cluster version")
		_, err = rpc.HealthReport.Call(t.Context(), returned.opts.Fabric, a.ID(), nil)
		require.ErrorContains(collect, err, "too old for cluster version", "its own calls are refused too")
		_, err = rpc.RootPing.Call(t.Context(), a.Fabric(), returned.ID(), nil)
		require.NoError(collect, err, "a recovery must not take it for lost")
	}, time.Minute, 50*time.Millisecond)
	require.Never(t, func() bool { return last() > before || returned.isReady() }, 2*time.Second, 50*time.Millisecond)

	c.startNew(2)
	c.settle()
	require.Equal(t, uint32(version.Max), a.Root().View().Node(returned.ID()).MaxVersion)
}

// The node was down while its cluster was finalized to version 4.
func TestOutdatedIdentityRaisesNothing(t *testing.T) {
	t.Parallel()
	c := startProcessesWith(t, func(cfg *config.Config) { cfg.MaxVersion = version.V4 }, "a1", "b1", "c1")
	require.NoError(t, c.nodes[2].stored.amend(func(id *Identity) { id.ClusterVersion = uint32(oldVersion) }))
	c.restart(2, 0)
	require.Equal(t, version.V4, c.nodes[2].ClusterVersion())

	guard := c.nodes[2].guard
	require.NoError(t, guard.checkPeerVersion(c.nodes[0].ID(), &pb.HandshakeState{}), "release 0.3.0 states no version")
}
