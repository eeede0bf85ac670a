package raftgroup

import (
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// Pebble checks its bounds only under the race detector.
func TestBoundsThatCrossSelectNoRow(t *testing.T) {
	db, err := pebble.Open("", &pebble.Options{FS: vfs.NewMem()})
	require.NoError(t, err)
	defer db.Close()
	key := func(b byte) []byte { return []byte{colFirst, b} }
	for b := range byte(9) {
		require.NoError(t, db.Set(rowKey(testGroup, key(b)), nil, nil))
	}
	for range 2 { // in memory, then in a file
		it, err := groupRows{r: db, id: testGroup}.iter(key(6), key(3))
		require.NoError(t, err)
		require.False(t, it.Next())
		for b := range byte(9) {
			require.False(t, it.SeekGE(key(b)))
		}
		require.NoError(t, it.Close())
		require.NoError(t, db.Flush())
	}
}
