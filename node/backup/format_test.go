package backup

import (
	"encoding/hex"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/node/pki"
)

// testdata/format1 is the backup of an empty cell that was made for this test.
func TestFormat1StaysReadable(t *testing.T) {
	key, err := hex.DecodeString("31816c62a18bbb06deb8bf5cc867ebc2162f7e33c74c5c9241322fa66bffaec3")
	require.NoError(t, err)
	b, err := Open(t.Context(), offsite.Dir("testdata"), "format1", pki.ClusterKey(key))
	require.NoError(t, err)
	require.NoError(t, b.Verify(t.Context()))
	require.Len(t, b.Groups, 4)
	require.Positive(t, b.Rows())
	require.Equal(t, b.Rows(), b.Read.Load())
}
