package holder

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/diskfs/memfs"
	"github.com/cairn-storage/cairn/store"
)

// crowdedDisk loses its room to another disk right after the first check.
type crowdedDisk struct{ *testDisk }

func (d crowdedDisk) Room(n int64, frees bool) error {
	err := d.testDisk.Room(n, frees)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.limit = 1
	return err
}

func TestAFileThatLostItsRoomIsRemoved(t *testing.T) {
	d := &testDisk{fs: memfs.New()}
	h := open(t, d, 1)
	h.disk = crowdedDisk{d}
	taken := d.taken
	var err error
	for lsn := uint64(1); err == nil; lsn++ {
		err = h.Append(bg, segmentOf(1, 1, 1), 1, Encode(records(1, lsn, lsn+1)))
	}
	require.Equal(t, store.KindNoSpace, store.KindOf(err), "%v", err)
	require.Equal(t, taken, d.taken)
	require.NoError(t, h.Close())
}
