package cli

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

func TestTiersText(t *testing.T) {
	var l client.FilesystemLifecycle
	require.Equal(t, "not counted yet", tiersText(&l))

	counted := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	l.Counted, l.IABytes, l.ArchiveBytes = &counted, 5, 7
	const sizes = "5 B in IA, 7 B in the archive, as of 2030-01-02T03:04:05Z"
	require.Equal(t, sizes, tiersText(&l))

	l.RetryError = "no space"
	require.Equal(t, sizes+"; some files could not be moved: no space", tiersText(&l))
}
