package raftlog

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func TestShrinkRemovesFilesAndKeepsEntries(t *testing.T) {
	fs := vfs.NewCrashableMem()
	options := Options{FS: fs, SegmentBytes: 64 << 10, Cramped: func() bool { return true }}
	l, err := Open("log", options)
	require.NoError(t, err)
	defer func() { require.NoError(t, l.Close()) }()
	files := func() int {
		names, err := fs.List("log")
		require.NoError(t, err)
		return len(names)
	}
	require.NoError(t, l.Append(2, false, []Entry{{Index: 1, Term: 1, Data: []byte("idle")}}).Wait())
	for i := range uint64(100) {
		require.NoError(t, l.Append(1, false, []Entry{{Index: i + 1, Term: 1, Data: make([]byte, 8<<10)}}).Wait())
	}
	require.NoError(t, l.Drop(1).Wait())
	require.Greater(t, files(), 10)

	require.NoError(t, l.Shrink().Wait())
	require.LessOrEqual(t, files(), 2)

	options.FS = fs.CrashClone(vfs.CrashCloneCfg{})
	crashed, err := Open("log", options)
	require.NoError(t, err)
	defer func() { require.NoError(t, crashed.Close()) }()
	require.NoError(t, differs(crashed, 2, &modelGroup{first: 1, entries: []Entry{{Index: 1, Term: 1, Data: []byte("idle")}}}))
}
