package disk

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestHeldGroupsAreThoseWithAShard(t *testing.T) {
	b := newBench(t)
	defer b.close()
	write := func(pgs ...uint32) {
		for _, pg := range pgs {
			require.NoError(t, b.write(ShardID{Blob: blob(pg, 1)}, []byte("shard")))
		}
	}
	write(2, 3, 255, 700)
	require.NoError(t, b.d.index.db.Flush())
	write(5, 256)
	require.NoError(t, b.d.Delete(bg, []store.BlobID{blob(3, 1)}))

	for name, c := range map[string]struct{ ask, want []uint32 }{
		"ascending": {[]uint32{1, 2, 4, 5, 254, 255, 256, 257, 701}, []uint32{2, 5, 255, 256}},
		"any order": {[]uint32{701, 700, 1, 256, 2}, []uint32{700, 256, 2}},
		"deleted":   {[]uint32{3}, nil},
		"none":      {nil, nil},
	} {
		held, err := b.d.HeldGroups(bg, c.ask)
		require.NoError(t, err, name)
		require.Equal(t, c.want, held, name)
	}

	ended, cancel := context.WithCancel(bg)
	cancel()
	_, err := b.d.HeldGroups(ended, []uint32{2})
	require.ErrorIs(t, err, context.Canceled)
}
