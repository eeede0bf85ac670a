package cli

import (
	"strings"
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

// The line that is printed is one that the mount helper accepts.
func TestFstabLine(t *testing.T) {
	require.Empty(t, fstabLine(&client.Filesystem{Name: "home"}))

	servers := []string{"10.0.0.1:9002", "[fd00::2]:9002"}
	fields := strings.Fields(fstabLine(&client.Filesystem{Name: "home", Addresses: servers, Fingerprint: "00ff", Region: "eu-1"}))
	require.Len(t, fields, 6)
	require.Equal(t, []string{"home", "/mnt/home", "fuse.cairn"}, fields[:3])

	c := newMountCommand(&global{})
	f := mountFlags{options: strings.Split(fields[3]+",allow_other,default_permissions", ",")}
	require.NoError(t, f.takeOptions(c))
	require.Subset(t, f.options, []string{"_netdev", "nofail"})
	for name, want := range map[string]string{"server": "[10.0.0.1:9002,[fd00::2]:9002]", "fingerprint": "00ff", "region": "eu-1", "wait": "1h0m0s"} {
		require.Equal(t, want, c.Flags().Lookup(name).Value.String())
	}
}
