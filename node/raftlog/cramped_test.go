package raftlog

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// Every commit takes a block, so deletions on a full disk must not let the log grow to
// its usual number of files.
func TestACrampedLogReusesItsFiles(t *testing.T) {
	files := func(cramped bool) int {
		fs := vfs.NewMem()
		l, err := Open("log", Options{FS: fs, SegmentBytes: 64 << 10, Cramped: func() bool { return cramped }})
		require.NoError(t, err)
		defer func() { require.NoError(t, l.Close()) }()
		for i := range uint64(200) {
			require.NoError(t, l.Append(1, false, []Entry{{Index: i + 1, Term: 1, Data: []byte("delete")}}).Wait())
		}
		names, err := fs.List("log")
		require.NoError(t, err)
		return len(names)
	}
	require.Greater(t, files(false), 8)
	require.LessOrEqual(t, files(true), 3)
}
