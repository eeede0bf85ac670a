package fusefs

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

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
	l, err := rows.Trash(t.Context(), &machine.Removal{}, 10)
	require.NoError(t, err)
	require.Len(t, l.List, 1)
	require.Eventually(t, func() bool {
		err = rows.Restore(t.Context(), &machine.Restore{Removed: l.List[0].Removed, Ino: l.List[0].Attr.Ino})
		return store.ReasonOf(err) != machine.ReasonRecall
	}, time.Minute, 10*time.Millisecond)
	require.NoError(t, err)
	require.Equal(t, "text", readFile(t, name))
	require.Equal(t, []string{"f"}, namesIn(t, dir))
	require.NoError(t, os.WriteFile(name, []byte("more text"), 0o640))
	require.Equal(t, "more text", readFile(t, name))
}
