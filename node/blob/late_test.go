package blob

import (
	"math/bits"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// A node that accepts shards and never answers must not pin the buffers of every upload.
func TestLateWritesPinBoundedMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, 2)
		b.fake.hang[2] = true
		before := arena.ReadStats().InUseSize
		pinnedBytes := func() int64 {
			synctest.Wait()
			return arena.ReadStats().InUseSize - before
		}
		put := func() {
			b.setLive()
			p := b.Buffer(store.MaxBlob)
			defer b.FreeBuffer(p)
			placed, err := b.Put(t.Context(), owner, store.ClassStandard, p)
			require.NoError(t, err)
			require.Equal(t, 1, bits.OnesCount16(placed.Missing), "the receipt owes the shard")
		}

		put()
		one := pinnedBytes()
		require.Positive(t, one, "a late shard is still written")
		for range 5 {
			put()
		}
		require.LessOrEqual(t, pinnedBytes(), maxLate/store.MaxBlob*one)

		time.Sleep(writeTimeout)
		require.Zero(t, pinnedBytes())
		require.True(t, b.late.TryAcquire(maxLate), "the room was given back")
	})
}
