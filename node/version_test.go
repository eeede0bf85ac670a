package node

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/topology"
	"github.com/cairn-storage/cairn/store"
)

func (c *processes) restart(i int, knows version.Cluster) {
	c.stops[i]()
	c.cfgs[i].MaxVersion = knows
	c.start(i)
	c.settle()
}

func (c *processes) whyNotStop(name string) string {
	n := c.nodes[0]
	check, err := topology.OKToStop(health.Collect(c.t.Context(), n.Fabric(), n.Root()), name)
	require.NoError(c.t, err)
	require.Equal(c.t, len(check.Reasons) == 0, check.OK)
	return strings.Join(check.Reasons, "; ")
}

func TestRollingUpgrade(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	c := startProcessesWith(t, func(cfg *config.Config) { cfg.MaxVersion = version.Min }, "a1", "b1", "c1")
	require.Equal(t, version.Min, c.nodes[2].ClusterVersion())
	c.restart(0, 0)
	c.restart(1, 0)
	a := c.nodes[0]
	require.Eventually(t, func() bool { return c.whyNotStop("c1") == "" }, time.Minute, 50*time.Millisecond)
	c.stops[2]()
	require.Contains(t, c.whyNotStop("b1"), "node c1 does not respond")
	require.ErrorContains(t, a.Root().Finalize(ctx, version.Max), "unknown to c1", "a node that is down counts")

	c.restart(2, 0)
	require.NoError(t, a.Root().RaiseOldCluster(ctx, version.Max))
	err := a.Root().Require(ctx, "use a new format", version.Max)
	require.Equal(t, version.Reason, store.ReasonOf(err), "only the operator finalizes: %v", err)
	c.stops[2]()
	for range 2 {
		require.NoError(t, a.Root().Finalize(ctx, version.Max))
	}
	require.NoError(t, a.Root().Require(ctx, "use a new format", version.Max))

	// c1 was down, and learns of the new version only when it runs.
	c.cfgs[2].MaxVersion = version.Min
	want := "install cairn " + version.Release + " or later"
	require.ErrorContains(t, rejected(t, c.cfgs[2]), want)
	c.restart(2, 0)
	require.Eventually(t, func() bool {
		id, err := LoadIdentity(c.cfgs[2].Dir)
		return err == nil && id.ClusterVersion == uint32(version.Max)
	}, time.Minute, 20*time.Millisecond)
	c.stops[2]()
	c.cfgs[2].MaxVersion = version.Min
	_, err = Open(c.cfgs[2], Options{Logger: a.log})
	require.ErrorContains(t, err, want, "now it does not even open its state")

	old := configOf(t, c.dir, "d1", "d")
	old.MaxVersion = version.Min
	token, err := a.Token(time.Hour)
	require.NoError(t, err)
	require.ErrorContains(t, Join(ctx, old, token), want)
}
