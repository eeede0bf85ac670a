package bootid

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRead(t *testing.T) {
	const id = "0f8fad5b-d9cb-469f-a165-70867728950e"
	file := filepath.Join(t.TempDir(), "boot_id")
	_, err := read(file)
	require.ErrorIs(t, err, os.ErrNotExist)
	_, err = read(os.DevNull)
	require.ErrorContains(t, err, "does not hold a UUID")
	require.NoError(t, os.WriteFile(file, []byte(id+"\n"), 0o600))
	got, err := read(file)
	require.NoError(t, err)
	require.Equal(t, id, got)
}

// The shipped unit has no option that hides /proc/sys or /sys from the node.
func TestUnitShowsBootID(t *testing.T) {
	unit, err := os.ReadFile("../../deploy/cairn.service")
	require.NoError(t, err)
	hides := regexp.MustCompile(`(?m)^\s*(ProcSubset\s*=\s*pid|(InaccessiblePaths|TemporaryFileSystem)\s*=.*/(proc|sys)\b).*`)
	require.Empty(t, hides.FindAllString(string(unit), -1))
}
