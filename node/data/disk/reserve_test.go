package disk

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/store"
)

// Small shards that replace each other must not fill the reserve, although it is smaller than a segment.
func TestDeadShardsLeaveTheReserve(t *testing.T) {
	b := newBench(t)
	b.close()
	b.opts.Capacity, b.opts.SegmentBytes = 16<<20, 4<<20
	b.open()
	defer b.close()
	room := func() uint64 {
		s, err := b.d.Space()
		require.NoError(t, err)
		return s.Room
	}
	for seq := uint32(1); room() > 0; seq++ {
		id := ShardID{blob(1, seq), 0}
		require.NoError(t, b.write(id, content(id, 100_000, 0)))
	}
	for seq := range uint32(100) {
		id := ShardID{blob(2, seq+1), 0}
		body := content(id, 16<<10, 0)
		require.NoError(t, b.d.Write(capacity.WithReserve(bg), shardOf(id), 1, [][]byte{body}, CRC(body)))
		require.NoError(t, b.d.Delete(bg, []store.BlobID{id.Blob}))
		require.NoError(t, b.d.Reclaim(bg))
	}
}
