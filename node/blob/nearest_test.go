package blob

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// In real time, a read that waits for the processor is rightly hedged in another zone.
func TestCopiesAreReadInTheOwnZone(t *testing.T) { synctest.Test(t, readCopiesInTheOwnZone) }

func readCopiesInTheOwnZone(t *testing.T) {
	b := newBench(t, 2)
	b.self = 3
	topo, err := b.view.Topology()
	require.NoError(t, err)
	const size = 1000
	local := 0
	for range 50 {
		payload := b.payload(size)
		placed, err := b.Put(t.Context(), store.Owner{NS: 1}, store.ClassStandard, payload)
		require.NoError(t, err)
		b.running.Wait()
		require.Equal(t, payload, b.read(t, placed.Ref, 0, size))
		b.FreeBuffer(payload)
		for _, d := range b.rowOf(placed.Ref.Blob).Holders {
			if node, _ := topo.NodeOf(d); node.ID == b.self {
				local += size
			}
		}
	}
	require.Positive(t, local)
	require.Equal(t, local, b.fake.reads[b.self])
	zone := func(n placement.NodeID) string { return b.view.Node(n).GetZone() }
	for node := range b.fake.reads {
		require.Equal(t, zone(b.self), zone(node))
	}
}
