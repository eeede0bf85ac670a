package disk

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestFillCursorOutlivesARestartButNotItsGeneration(t *testing.T) {
	dir, blob := t.TempDir(), store.MakeBlobID(7, 1, 2, 3)
	require.NoError(t, Format(dir, Identity{UUID: [16]byte{1}}))
	d, err := Open(dir, Options{})
	require.NoError(t, err)
	require.NoError(t, d.SetFillCursor(4, blob))
	require.NoError(t, d.Close())
	d, err = Open(dir, Options{})
	require.NoError(t, err)
	defer d.Close()
	for at, want := range map[[2]uint32]store.BlobID{{7, 4}: blob, {7, 5}: {}, {8, 4}: {}} {
		got, err := d.FillCursor(at[0], at[1])
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
}
