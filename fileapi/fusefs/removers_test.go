package fusefs

import (
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/store"
)

// A file that was deleted just before its directory stays deleted, also if one process did both.
func TestRestoreLeavesOutWhatWasDeletedJustBefore(t *testing.T) {
	fs, _, mem := snapshotted(t)
	c, f := catalog.New(mem, slog.Default()), &catalog.Filesystem{NS: store.MakeNS(store.KindFile, 7)}
	require.NoError(t, c.SetTrash(t.Context(), f, time.Hour))
	root := mounted(t, fs)
	for name, removeAll := range map[string]func(string) error{
		"here":  os.RemoveAll,
		"child": func(dir string) error { return exec.Command("rm", "-r", dir).Run() },
	} {
		began := time.Now().Add(-time.Minute)
		dir := filepath.Join(root, name)
		require.NoError(t, os.Mkdir(dir, 0o755))
		for _, file := range []string{"db", "journal"} {
			require.NoError(t, os.WriteFile(filepath.Join(dir, file), []byte(file), 0o644))
		}
		require.NoError(t, os.Link(filepath.Join(dir, "db"), filepath.Join(dir, "link")))
		require.NoError(t, os.Remove(filepath.Join(dir, "journal")))
		for _, at := range []time.Time{{}, began} {
			require.NoError(t, removeAll(dir))
			_, err := c.Restore(t.Context(), f, catalog.RestoreOptions{Path: name, At: at})
			require.NoError(t, err)
			require.ElementsMatch(t, []string{"db", "link"}, namesIn(t, dir))
			require.Equal(t, "db", readFile(t, filepath.Join(dir, "link")))
		}
	}
}
