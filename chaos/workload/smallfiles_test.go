package workload

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/history"
)

// writeSmallFiles runs the writers for a time on local directories.
func writeSmallFiles(t *testing.T, d time.Duration, dirs ...string) *SmallFiles {
	s, err := NewSmallFiles(t.Context(), []*MountPoint{{Dir: dirs[0]}, {Dir: dirs[1]}})
	requireThread(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	s.Run(ctx, 1)
	return s
}

func TestSmallFilesStayBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s := writeSmallFiles(t, 3*time.Minute, dir, dir)
		require.Greater(t, s.Totals().Calls, 3*keptDirectories*directoryCalls)
		require.Zero(t, s.Totals().Failed)
		checked, err := s.ReadBack(t.Context())
		require.NoError(t, err)
		require.Positive(t, checked)
		left, err := filepath.Glob(filepath.Join(dir, "small*", "*"))
		require.NoError(t, err)
		require.Len(t, left, 2*keptDirectories)
	})
}

func TestSmallFilesAreCheckedOnTheOtherMount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		require.ErrorIs(t, writeSmallFiles(t, time.Second, t.TempDir(), t.TempDir()).Check(t.Context()), ErrLost)
	})
}

func TestDirectoryCheckFindsEveryLostCall(t *testing.T) {
	mount, rng, last := t.TempDir(), rand.New(rand.NewPCG(1, 1)), history.Absent
	d := newDirectory("d")
	require.NoError(t, os.Mkdir(filepath.Join(mount, "d"), 0o700))
	for range directoryCalls {
		before := t.TempDir()
		require.NoError(t, os.CopyFS(before, os.DirFS(mount)))
		require.NoError(t, d.change(mount, func() history.Value { last++; return last }, rng))
		_, err := d.check(mount)
		require.NoError(t, err)
		_, err = d.check(before)
		require.ErrorIs(t, err, ErrLost, "call %d", d.calls)
	}
}

func TestFailedRenameTakesEffectWhollyOrNotAtAll(t *testing.T) {
	d := &directory{files: listing{"a": 1, "b.new": 2}, ifApplied: listing{"a": 2}, failed: map[string]bool{"c": true}}
	check := func(files listing) error {
		mount := t.TempDir()
		for name, v := range files {
			require.NoError(t, os.WriteFile(filepath.Join(mount, name), content(smallSizes{}, v), 0o600))
		}
		_, err := d.check(mount)
		return err
	}
	require.NoError(t, check(listing{"a": 1, "b.new": 2}))
	require.NoError(t, check(listing{"a": 2, "c": 9}))
	require.ErrorIs(t, check(listing{"a": 1}), ErrLost)
	require.ErrorIs(t, check(listing{"b.new": 2}), ErrLost)
}
