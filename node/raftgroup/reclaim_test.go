package raftgroup

import (
	"fmt"
	"math/rand/v2"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func sizeOfTables(t *testing.T, h *Host) uint64 {
	size, err := h.db.EstimateDiskUsage(nil, appendGroup(nil, maxGroup))
	require.NoError(t, err)
	return size
}

// So few tombstones among rows that stay make Pebble compact nothing by itself.
func TestFullDiskFreesDeletedRows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rows, size = 3000, 4000
		s := newScripted(t)
		random := rand.NewChaCha8([32]byte{})
		value := make([]byte, size)
		s.batch(1, func(tx *Txn) {
			for i := range rows {
				_, _ = random.Read(value) // never fails
				tx.Put(numbered(i), value)
			}
		})
		require.NoError(t, s.h.db.Compact(t.Context(), nil, appendGroup(nil, maxGroup), false))
		s.mem.TestingSetDiskUsage(vfs.DiskUsage{AvailBytes: 40 << 20, TotalBytes: 1 << 30})
		time.Sleep(2 * tendInterval)
		for third := range 2 {
			s.batch(1, func(tx *Txn) {
				for i := third; i < rows; i += 3 {
					tx.Delete(numbered(i))
				}
			})
			time.Sleep(2 * tendInterval)
			left := rows / 3 * (2 - third)
			require.InEpsilon(t, left*size, sizeOfTables(t, s.h), 0.05)
			require.Len(t, s.read(storedRows{groupRows{r: s.h.db, id: testGroup}}, 0, rows, rows), left)
		}
	})
}

func TestEveryFullReplicaFreesDeletedRows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		defer c.close()
		c.startAll()
		each := func(verb string) {
			for i := range 40 {
				_, err := c.do(Command{Data: fmt.Appendf(nil, "%s k%d", verb, i), Freeing: verb == "del"})
				require.NoError(t, err)
			}
			time.Sleep(2 * tendInterval)
		}
		each("fill")
		for _, n := range c.nodes {
			require.NoError(t, n.flush())
			require.Greater(t, sizeOfTables(t, n.Host), uint64(100<<10))
			n.setFree(40)
		}
		each("del")
		for _, n := range c.nodes {
			require.Less(t, sizeOfTables(t, n.Host), uint64(10<<10))
		}
	})
}

// sizedFS is a disk on which only the workspace takes space.
type sizedFS struct {
	vfs.FS
	free uint64
	of   *workspace
}

func (s *sizedFS) GetDiskUsage(string) (vfs.DiskUsage, error) {
	use := vfs.DiskUsage{AvailBytes: s.free, TotalBytes: 1 << 40}
	if s.of != nil {
		use.AvailBytes -= s.of.held
	}
	return use, nil
}

func TestWorkspaceIsNeverFreeForNewRows(t *testing.T) {
	const mib = 1 << 20
	fs := &sizedFS{FS: vfs.NewMem(), free: 1000 * mib}
	s := newSpace(Options{FS: fs, MinFree: 64 * mib})
	fs.of = &s.workspace
	s.setTables(256 * mib)
	s.check()
	require.EqualValues(t, 96*mib, s.workspace.held)

	fs.free = (96 + 50) * mib
	for _, compacting := range []bool{true, false, true, false} {
		s.setCompacting(compacting)
		s.check()
		require.Equal(t, compacting, s.workspace.held == 0)
		require.True(t, s.full.Load())
	}

	fs.free += 20 * mib
	s.check()
	require.False(t, s.full.Load())
	require.EqualValues(t, 96*mib, s.workspace.held)

	s.setTables(0)
	s.check()
	require.Zero(t, s.workspace.held+s.workspace.lent)
}

func TestCompactionLeavesTheLastBytesToTheLog(t *testing.T) {
	fs := compactionFS{FS: &sizedFS{FS: vfs.NewMem(), free: 7 << 20}, floor: 8 << 20}
	write := func(category vfs.DiskWriteCategory) error {
		f, err := fs.Create("1.sst", category)
		require.NoError(t, err)
		defer f.Close()
		_, err = f.Write(make([]byte, compactionCheck))
		return err
	}
	require.ErrorIs(t, write(compactionWrites), syscall.ENOSPC)
	require.NoError(t, write(vfs.WriteCategoryUnspecified))
}
