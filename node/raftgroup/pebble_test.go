package raftgroup

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"
)

func TestMemTablesLeaveRoomForBlocks(t *testing.T) {
	c := newCluster(t, 1)
	defer c.close()
	c.startAll()
	db := c.leader().Host.db
	key := func(i int) []byte { return fmt.Appendf(nil, "\xf0%08d", i) }
	value := make([]byte, 4<<10)
	for i := range 3 * memTableSize / len(value) { // they begin small
		require.NoError(t, db.Set(key(i), value, pebble.NoSync))
	}
	require.NoError(t, db.Flush())
	const reads = 1000
	before := db.Metrics().BlockCache.Hits
	for range reads {
		_, row, err := db.Get(key(0))
		require.NoError(t, err)
		require.NoError(t, row.Close())
	}
	require.Greater(t, db.Metrics().BlockCache.Hits-before, int64(2*reads), "of filter, index and data")
}
