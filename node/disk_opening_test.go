package node

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/store"
)

// The bubble also fails if the cache's goroutines are left at the end.
func TestDiskCommandKeepsTheTableCacheOfAStoppingNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &diskSet{paths: newDiskPaths(nil)}
		s.paths.tables = disk.NewTableCache()
		require.NoError(t, s.paths.lock(t.Context()))
		require.NoError(t, s.closePaths())
		synctest.Wait()

		require.NotPanics(t, s.paths.tables.Ref, "the running command opens a disk")
		s.paths.tables.Unref()
		s.paths.unlock()
		synctest.Wait()
		require.Equal(t, store.KindUnavailable, store.KindOf(s.paths.lock(t.Context())))
	})
}
