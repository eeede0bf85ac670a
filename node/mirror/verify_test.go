package mirror

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func TestCheckEndsAMirrorThatHasLostAFile(t *testing.T) {
	for name, spoil := range map[string]func(string) error{
		"deleted":   os.Remove,
		"truncated": func(path string) error { return os.Truncate(path, 0) },
	} {
		h := newHost(t)
		require.NoError(t, h.fs.Attach(h.disks[0], h.disks, contents))
		h.fs.Check(h.disks, 0)
		_, dir, err := Locate(h.disks)
		require.NoError(t, err)
		manifests, err := filepath.Glob(filepath.Join(dir, "meta", "MANIFEST-*"))
		require.NoError(t, err)
		require.NoError(t, spoil(manifests[0]))
		h.fs.Check(h.disks, 0)
		at, problem := h.fs.Disk()
		require.Empty(t, at, name)
		require.ErrorContains(t, problem, "MANIFEST", name)
	}
}

func TestCheckReplacesPointersThatWereDeleted(t *testing.T) {
	h := newHost(t)
	require.NoError(t, h.fs.Attach(h.disks[0], h.disks, contents))
	for _, d := range h.disks[1:] {
		require.NoError(t, os.RemoveAll(filepath.Join(d.Path, folder)))
	}
	h.fs.Check(h.disks, 0)
	h.requireRestores(h.disks...)
}

func TestNoSyncSucceedsBesideAMirrorThatCannotBeRevoked(t *testing.T) {
	h := newHost(t)
	require.NoError(t, h.fs.Attach(h.disks[0], h.disks, contents))
	f, err := h.fs.Create(filepath.Join(h.dir, "meta", "log"), vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	for _, d := range h.disks { // an empty mount point remains
		require.NoError(t, os.Rename(filepath.Join(d.Path, folder), filepath.Join(d.Path, "away")))
	}
	g := h.fs.current.Load()
	require.NoError(t, errors.Join(g.dir.Close(), g.closeCopy(f.(*file))))
	h.fs.Detach(errors.New("the disk failed"))
	require.ErrorIs(t, f.Sync(), errNotRevoked)
	require.ErrorIs(t, f.SyncData(), errNotRevoked)
	require.NoError(t, f.Close())
	h.fs.halted.Store(nil) // the database has no guard, and is closed next
}

func TestOnlyGenerationsThatAreKnownToBeOlderAreDeleted(t *testing.T) {
	h := newHost(t)
	path := func(name string) string { return filepath.Join(h.disks[1].Path, folder, name) }
	for _, name := range []string{"older", "newer", "unreadable"} {
		require.NoError(t, os.MkdirAll(path(name), 0o700))
	}
	h.fs.Protect(func(dir string) (bool, error) {
		if dir == path("unreadable") {
			return false, errors.New("input/output error")
		}
		return dir != path("older"), nil
	})
	require.NoError(t, h.fs.Attach(h.disks[0], h.disks, contents))
	h.fs.End()
	requireEntries(t, h.disks[0], 1)
	require.NoDirExists(t, path("older"))
	require.DirExists(t, path("unreadable"))
	require.DirExists(t, path("newer"))
}

// hide makes the disks look unmounted until show is called.
func hide(t *testing.T, disks ...Disk) (show func()) {
	move := func(from, to string) {
		for _, d := range disks {
			require.NoError(t, os.Rename(filepath.Join(d.Path, from), filepath.Join(d.Path, to)))
		}
	}
	move(folder, "away")
	return func() { move("away", folder) }
}

// The other two would restore the mirror without that disk.
func TestOneDiskOfThreeCannotRevoke(t *testing.T) {
	h := newHost(t)
	require.NoError(t, h.fs.Attach(h.disks[0], h.disks, contents))
	hide(t, h.disks[:2]...)
	require.Error(t, InvalidateAmong(h.disks[2:], 3))
	h.fs.Repoint(h.disks[2:])
	g := h.fs.current.Swap(nil)
	require.NoError(t, g.close())
	require.Error(t, h.fs.revoke(g))
}

func TestDisksThatReturnGetTheRevocation(t *testing.T) {
	h := newHost(t)
	require.NoError(t, h.fs.Attach(h.disks[0], h.disks, contents))
	show := hide(t, h.disks[:2]...)
	require.NoError(t, Invalidate(h.disks))
	show()
	require.NoError(t, Invalidate(h.disks))
	found, err := Find(h.disks[:2])
	require.NoError(t, err)
	require.Nil(t, found)
}

func TestRestoreFailsIfTheMirrorDisappears(t *testing.T) {
	h := newHost(t)
	require.NoError(t, h.fs.Attach(h.disks[0], h.disks, contents))
	found, err := Find(h.disks)
	require.NoError(t, err)
	hide(t, h.disks[0])
	_, err = found.Restore(t.TempDir(), contents.Names)
	require.ErrorIs(t, err, os.ErrNotExist)
}
