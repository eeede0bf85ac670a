package holder

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/store"
)

// A process is killed, again and again, on a disk whose reserve is less than a file. Each time the
// journal can be fenced and read, takes a few pages for that, and leaves the reserve to deletions.
func TestJournalIsRecoveredOnAFullDisk(t *testing.T) {
	for _, c := range []struct{ capacity, left int64 }{{80 << 20, 2 << 20}, {600 << 20, 20 << 20}, {80 << 20, -1 << 20}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			dir := t.TempDir()
			require.NoError(t, disk.Format(dir, disk.Identity{UUID: [16]byte{7}}))
			d, err := disk.Open(dir, disk.Options{Capacity: c.capacity})
			require.NoError(t, err)
			defer d.Close()
			free := func() int64 {
				st, err := d.Stats()
				require.NoError(t, err)
				return st.Free
			}
			h, err := Open(d, Options{})
			require.NoError(t, err)
			segment := segmentOf(1, 1, 1)
			require.NoError(t, h.Append(bg, segment, 1, Encode(records(1, 1, 3))))
			filled := free() - c.left
			d.Took(filled)

			for epoch := uint64(2); epoch < 6; epoch++ {
				require.NoError(t, h.Abandon())
				h, err = Open(d, Options{})
				require.NoError(t, err)
				held, err := h.Fence(bg, segment.Log, epoch)
				require.NoError(t, err)
				require.Len(t, held, 1)
				b, release, err := h.Read(bg, segment.Log, 1, 1, 1<<20)
				require.NoError(t, err)
				require.EqualValues(t, held[0].Last, b.Count)
				release()

				err = h.Append(bg, segmentOf(1, 2, 10), epoch, Encode(records(1, 10, 11)))
				require.Equal(t, store.KindNoSpace, store.KindOf(err), "%v", err)
				require.True(t, h.Stats().Full)
				require.Greater(t, free(), c.left-256<<10)
			}

			require.NoError(t, h.Drop(bg, segment.Log, 1))
			d.Took(-filled)
			require.NoError(t, h.Append(bg, segmentOf(1, 2, 10), 6, Encode(records(1, 10, 11))))
			require.NoError(t, h.Close())
			require.Equal(t, c.capacity, free())
		})
	}
}
