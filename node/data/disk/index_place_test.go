package disk

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// A disk that hung is unmounted lazily, and is still open when its replacement takes the path.
func TestDisplacedDiskLeavesItsReplacementAlone(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "disk")
	require.NoError(t, Format(dir, Identity{UUID: [16]byte{1}}))
	old, err := Open(dir, Options{})
	require.NoError(t, err)
	require.NoError(t, old.BeginPass(true))
	require.NoError(t, os.Rename(dir, dir+".away"))

	require.NoError(t, Format(dir, Identity{UUID: [16]byte{2}}))
	replacement, err := Open(dir, Options{})
	require.NoError(t, err)
	require.NoError(t, replacement.Close())
	before, err := filepath.Glob(filepath.Join(dir, "index", "*"))
	require.NoError(t, err)

	_, _ = old.index.db.AsyncFlush() // it begins a log and a table, or fails
	_ = old.Abandon()                // it reports that its index is gone
	after, err := filepath.Glob(filepath.Join(dir, "index", "*"))
	require.NoError(t, err)
	require.Equal(t, before, after)
	replacement, err = Open(dir, Options{})
	require.NoError(t, err)
	require.False(t, replacement.rebuilt)
	require.NoError(t, replacement.Close())
}
