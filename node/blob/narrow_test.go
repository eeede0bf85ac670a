package blob

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/store"
)

func TestANarrowedReadKeepsOnlyItsBlobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Client{clock: time.Now}
		ids := []store.BlobID{{1}, {2}, {3}}
		check := func(wide time.Duration, want ...store.BlobID) {
			t.Helper()
			time.Sleep(time.Second)
			oldest, blobs := c.Reads()
			require.Equal(t, wide, oldest)
			require.ElementsMatch(t, want, blobs)
		}
		r := c.BeginRead()
		check(time.Second)
		r.Narrow(ids[:1])
		check(0, ids[0])
		_, running := c.OldestRead()
		require.True(t, running, "it still holds the regular deletions back")
		r.Widen()
		check(time.Second, ids[0])
		r.Narrow(ids[1:2])
		check(0, ids[0], ids[1])
		r.Narrow(ids[2:])
		check(0, ids[1], ids[2])
		r.Done()
		r.Done()
		check(0)
	})
}

// A reader with an old location must learn that the blob is gone, also while a disk is away.
func TestATombstoneOutweighsSilence(t *testing.T) {
	var f failures
	f.add(&store.Error{Kind: store.KindNotFound})
	f.add(&store.Error{Kind: store.KindUnavailable})
	require.Equal(t, store.KindUnavailable, store.KindOf(f.verdict(&getJob{})))
	f.add(&store.Error{Kind: store.KindNotFound, Reason: disk.ReasonDeleted})
	require.Equal(t, store.KindNotFound, store.KindOf(f.verdict(&getJob{})))
}
