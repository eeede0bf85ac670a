package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// The archive of an off-site backup, and its contents beside inventoryAtKill.
const (
	offsiteFile = "offsite.tar.zst"
	targetDir   = "target"
	kitFile     = "kit.json"
)

// recordOffsite has the release take two points, of which the second shares data with the first.
// Everything in a point is encrypted, so all writes are small.
func recordOffsite(t *testing.T, r release, binary string) {
	dir := t.TempDir()
	target := filepath.Join(dir, targetDir)
	require.NoError(t, os.Mkdir(target, 0o700))
	c, dev := startDev(t, binary, filepath.Join(t.TempDir(), clusterDir), append([]string{"--offsite-target", target}, dataFlags...)...)
	inv := create(t, c, 8<<10)
	inv.AllEncrypted = true
	for range 2 {
		inv.write(t, c)
		c.run(t, "offsite", "run")
	}
	c.run(t, "offsite", "run") // the run before may have joined one that had begun earlier
	require.NoError(t, os.WriteFile(filepath.Join(dir, kitFile), []byte(c.run(t, "offsite", "kit")), 0o600))
	dev.stop(t)
	writeJSON(t, filepath.Join(dir, inventoryAtKill), inv)
	pack(t, dir, r.file(offsiteFile))
}

func TestOffsitePointRestores(t *testing.T) {
	t.Parallel()
	for _, r := range releases[slices.Index(releases, "8620685a"):] { // the first with off-site backups
		t.Run(string(r), func(t *testing.T) {
			dir := unpack(t, r.file(offsiteFile))
			inv := readJSON[inventory](t, filepath.Join(dir, inventoryAtKill))
			from := []string{"--kit", filepath.Join(dir, kitFile), "--target", filepath.Join(dir, targetDir)}
			cli{binary: today, dir: dir}.run(t, append([]string{"offsite", "verify", "--all"}, from...)...)

			restore := slices.Concat([]string{"offsite", "restore", "dev"}, from, dataFlags)
			c, dev := startDevWith(t, today, filepath.Join(dir, clusterDir), restore)
			c.run(t, "restore", "check")
			c.run(t, "restore", "accept")
			token := c.run(t, "metrics", "token")
			require.NotEqual(t, inv.MetricsToken, token, "a restored cluster signs with a new key")
			inv.MetricsToken = token
			inv.verify(t, c, fmt.Sprint("round ", inv.Round))
			dev.stop(t)
		})
	}
}
