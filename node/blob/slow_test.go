package blob

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestSlowDiskIsAvoidedWhereThatCostsNoSafety(t *testing.T) {
	b := newBench(t, 2)
	b.live.Disk(1).Slow = true
	table, err := b.current()
	require.NoError(t, err)
	for _, p := range table.policies {
		if p.Class != store.ClassStandard {
			continue
		}
		require.NotEmpty(t, table.byPolicy[p.ID].normal)
		for _, pg := range table.byPolicy[p.ID].normal {
			require.Equal(t, len(pg.Holders) == b.n, pg.Has(1), "only a code that needs all disks uses it")
			for slot, d := range pg.Holders {
				require.Equal(t, d == 1, (&getJob{c: b.Client, pg: pg, topo: table.topo}).skip(slot))
			}
		}
	}
}
