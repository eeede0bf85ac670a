package fusefs

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// A mount that remembers that a file is gone sees it when it was restored.
func TestRestoredFilesAreSeen(t *testing.T) {
	fs, rows, _ := snapshotted(t)
	dir := mounted(t, fs)
	require.NoError(t, rows.SetTrash(t.Context(), &machine.SetTrash{Keep: machine.MaxTrash}))
	name := filepath.Join(dir, "f")
	require.NoError(t, os.WriteFile(name, []byte("text"), 0o640))
	require.Equal(t, "text", readFile(t, name))
	require.NoError(t, os.Remove(name))
	for range 10 { // often enough to be remembered
		require.NoFileExists(t, name)
		require.Empty(t, namesIn(t, dir))
	}
	l, err := rows.Trash(t.Context(), 10)
	require.NoError(t, err)
	require.Len(t, l.List, 1)
	require.Eventually(t, func() bool {
		err = rows.RestoreName(t.Context(), inPlace(&l.List[0]))
		return store.ReasonOf(err) != machine.ReasonRecall
	}, time.Minute, 10*time.Millisecond)
	require.NoError(t, err)
	require.Equal(t, "text", readFile(t, name))
	require.Equal(t, []string{"f"}, namesIn(t, dir))
	require.NoError(t, os.WriteFile(name, []byte("more text"), 0o640))
	require.Equal(t, "more text", readFile(t, name))
}

// The kernel keeps a directory that it has removed while that is open, and finds nothing in it.
func TestRestoredDirectoriesAreSeenWhileTheRemovedOnesAreOpen(t *testing.T) {
	for way, remove := range map[string]func(dir string) error{
		"rmdir": func(dir string) error { return unix.Rmdir(dir + "/d") },
		"rename": func(dir string) error {
			return errors.Join(renameIn(dir, "other", "d"), renameIn(dir, "d", "other"))
		},
	} {
		t.Run(way, func(t *testing.T) {
			s, _ := twoHosts(t)
			dir, rows := s.server.Dir(), machine.NewClient(s.cfg.Store, s.cfg.FS)
			require.NoError(t, rows.SetTrash(t.Context(), &machine.SetTrash{Keep: machine.MaxTrash}))
			makeDirs(t, dir, "d", "other")
			openDir(t, dir+"/d")
			for i := range 2 {
				require.NoError(t, remove(dir))
				if i == 1 {
					s.replace()
				}
				l, err := rows.Trash(t.Context(), 10)
				require.NoError(t, err)
				at := slices.IndexFunc(l.List, func(e machine.Removal) bool { return e.Attr.Type == machine.TypeDir })
				require.GreaterOrEqual(t, at, 0)
				require.Eventually(t, func() bool {
					err = rows.RestoreName(t.Context(), inPlace(&l.List[at]))
					return store.ReasonOf(err) != machine.ReasonRecall
				}, time.Minute, 10*time.Millisecond)
				require.NoError(t, err)
				openDir(t, dir+"/d")
				require.NoError(t, os.WriteFile(dir+"/d/f", nil, 0o600))
				require.Equal(t, []string{"f"}, namesIn(t, dir+"/d"))
				require.NoError(t, os.Remove(dir+"/d/f"))
			}
		})
	}
}

// inPlace returns the command that gives an inode its last name back.
func inPlace(r *machine.Removal) *machine.RestoreName {
	return &machine.RestoreName{TrashKey: r.Key(), Last: r.Removed, ToDir: r.Dir, ToName: r.Name}
}
