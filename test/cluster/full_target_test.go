package cluster

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// The target of a move fills up after it has taken a new blob, of which it then has the only copy.
// With five nodes the move goes to the remaining one, and with four it is called off.
func TestMoveLeavesAFullDisk(t *testing.T) {
	t.Parallel()
	for name, nodes := range map[string]int{"redirected": 5, "called off": 4} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var held atomic.Bool
			c := testcluster.Start(t, testcluster.Options{Zones: 1, Nodes: nodes, Machines: objects, Equip: func(_ string, o *node.Options) {
				o.Killpoint = func(point string) {
					for point == "fill/begun" && held.Load() {
						time.Sleep(20 * time.Millisecond)
					}
				}
			}})
			defer held.Store(false)
			disks := map[placement.DiskID]*disk.Disk{}
			for _, name := range c.Names() {
				id, d := diskOf(c, name)
				disks[id] = d
			}
			n := c.Node("a1")
			put := func() store.Placed {
				p, err := n.Store().Put(t.Context(), store.Owner{NS: 1, Key: []byte("k")}, store.ClassStandard, []byte("some data"))
				require.NoError(t, err)
				return p
			}
			before := put()
			row := func() *placement.PG { return n.Root().View().PG(placement.PGID(before.Blob.PG())) }
			source, target := row().Holders[0], placement.DiskID(1)
			for row().Has(target) {
				target++
			}

			held.Store(true)
			moving, err := row().Begin(placement.Move{PG: row().ID, From: source, To: target})
			require.NoError(t, err)
			require.NoError(t, n.Root().SetPG(t.Context(), &moving))
			meanwhile := put()
			for meanwhile.Blob.PG() != before.Blob.PG() || meanwhile.Gen != moving.Gen || meanwhile.Missing != 0 {
				meanwhile = put()
			}
			for slot := 1; slot < 3; slot++ {
				shard := []disk.ShardID{{Blob: meanwhile.Blob, Index: uint8(slot)}}
				require.NoError(t, disks[moving.Holders[slot]].Evict(t.Context(), uint32(moving.ID), moving.Gen, shard))
			}
			disks[target].Took(1 << 30)

			require.Eventually(t, func() bool { return row().Holders[0] != target }, patience, 20*time.Millisecond)
			require.Equal(t, nodes == 4, row().Holders[0] == source)
			require.True(t, slices.Contains(row().SourcesOf(0), target))
			got, err := n.Store().Get(t.Context(), meanwhile.Ref, 0, int(meanwhile.Len))
			require.NoError(t, err)
			got.Release()

			held.Store(false)
			require.Eventually(t, func() bool { return row().Moving() == 0 }, patience, 20*time.Millisecond)
			require.Equal(t, moving.Gen+2, row().Gen, "it changed its target once")
			states, err := disks[row().Holders[0]].Has(t.Context(), []disk.ShardID{{Blob: before.Blob}, {Blob: meanwhile.Blob}})
			require.NoError(t, err)
			require.Equal(t, []disk.State{disk.Present, disk.Present}, states)
		})
	}
}
