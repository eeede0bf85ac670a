package simulator

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
)

func TestOutagesLoseWhatHealthCallsUnreadable(t *testing.T) {
	cfg := Default()
	cfg.Nodes, cfg.Disks, cfg.Rack = 24, 2, 4
	top, err := cfg.topology()
	require.NoError(t, err)
	c, err := NewCluster(top, nil)
	require.NoError(t, err)
	r := &run{Cluster: c, cfg: cfg, rand: rand.New(rand.NewPCG(1, 0))}

	lost := 0
	for _, o := range slices.Repeat(outages, 5) {
		failed := r.draw(o)
		require.Len(t, slices.Compact(slices.Sorted(slices.Values(failed))), 8*o.zones+4*o.racks+o.nodes, o.name)
		live := func(d placement.DiskID) bool {
			n, _ := top.NodeOf(d)
			return !slices.Contains(failed, n.ID)
		}
		for _, h := range placement.Margins(top, c.Policies, c.Rows, live, nil) {
			require.Equal(t, h.Unreadable, c.exposure(c.policy[h.Policy]).unreadable(failed), o.name)
			lost += h.Unreadable
		}
	}
	require.Positive(t, lost)
}
