package durable

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func TestMkdirPrivateClosesAnExistingDirectory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "meta")
	for range 2 {
		require.NoError(t, MkdirPrivate(vfs.Default, dir))
		info, err := os.Stat(dir)
		require.NoError(t, err)
		require.Equal(t, os.FileMode(0o700), info.Mode().Perm())
		require.NoError(t, os.Chmod(dir, 0o755))
	}
}
