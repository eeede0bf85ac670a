package raftlog

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func endOf(t *testing.T, dir string) End {
	end, err := ReadEnd(dir)
	require.NoError(t, err)
	return end
}

// The frames fill several segments, whose files are used again.
func TestACopyCatchesUpFrameByFrame(t *testing.T) {
	dir, behind := t.TempDir(), filepath.Join(t.TempDir(), "log")
	o := Options{SegmentBytes: 64 << 10}
	l, err := Open(dir, o)
	require.NoError(t, err)
	defer func() { require.NoError(t, l.Close()) }()
	entry := func(index uint64) []Entry { return []Entry{{Index: index, Term: 1, Data: make([]byte, 20<<10)}} }
	require.NoError(t, l.Append(1, false, entry(1)).Wait())
	require.NoError(t, os.CopyFS(behind, os.DirFS(dir)))
	catchUp := func(w *Write) {
		require.NoError(t, w.Wait())
		end := endOf(t, dir)
		require.True(t, end.Follows(endOf(t, behind)))
		require.NoError(t, end.CopyFrame(dir, behind))
		require.Equal(t, end.Frame, endOf(t, behind).Frame)
	}
	const last = 12
	for index := uint64(2); index <= last; index++ {
		catchUp(l.Append(1, false, entry(index)))
		catchUp(l.Cut(1, index))
	}
	caughtUp, err := Open(behind, o)
	require.NoError(t, err)
	got, err := caughtUp.Entry(1, last)
	require.NoError(t, err)
	require.Equal(t, entry(last)[0], got)
	require.NoError(t, caughtUp.Close())
}

func TestALogDoesNotFollowOneThatWentAnotherWay(t *testing.T) {
	logOf := func(values ...string) End {
		dir := t.TempDir()
		l, err := Open(dir, Options{SegmentBytes: 64 << 10})
		require.NoError(t, err)
		for _, v := range values {
			require.NoError(t, l.Set(1, "name", []byte(v)).Wait())
		}
		require.NoError(t, l.Close())
		return endOf(t, dir)
	}
	longer, shorter := logOf("a", "b"), logOf("c")
	require.Equal(t, shorter.Frame+1, longer.Frame)
	require.False(t, longer.Follows(shorter))
	require.Zero(t, endOf(t, filepath.Join(t.TempDir(), "missing")).Frame)
}

func TestALogHasItsEarlierEndsUntilTheyAreReclaimed(t *testing.T) {
	dir := t.TempDir()
	l, err := Open(dir, Options{SegmentBytes: 64 << 10})
	require.NoError(t, err)
	defer func() { require.NoError(t, l.Close()) }()
	var ends []End
	for index := uint64(1); index <= 30; index++ {
		require.NoError(t, l.Append(1, false, []Entry{{Index: index, Term: 1, Data: make([]byte, 20<<10)}}).Wait())
		require.NoError(t, l.Cut(1, index).Wait())
		ends = append(ends, endOf(t, dir))
	}
	for _, end := range ends {
		has, err := end.In(dir)
		require.True(t, has || err == ErrReclaimed, "frame %d: %v", end.Frame, err)
	}
	last := ends[len(ends)-1]
	for _, other := range []End{{Frame: last.Frame, sum: last.sum + 1}, {Frame: last.Frame + 100}} {
		has, err := other.In(dir)
		require.NoError(t, err)
		require.False(t, has)
	}
}
