package compat

import (
	"net/http"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// exports are the contents of the volume and the filesystem that were exported to a bucket of the
// cluster itself.
type exports struct {
	Volume []string
	Files  []change
}

const volumeExport, filesExport = "s3://exports/volume", "s3://exports/files"

// writeExports exports a new volume and a new filesystem. They are small, because exports are compressed
// and a recording must stay small.
func (inv *inventory) writeExports(t *testing.T, c *cluster) {
	const name = "exported"
	status, reply := c.send(t, "s3", http.MethodPut, "/exports", "")
	require.Equal(t, http.StatusOK, status, reply)
	inv.Exports = &exports{Volume: []string{"write -P 7 0 64k", "write -P 8 700M 4k", "flush"}}

	c.run(t, "volume", "create", name, "--size", "1GiB")
	program(t, "qemu-io", qemuIO(c.export(name), inv.Exports.Volume...)...)
	c.retry(t, "volume", "export", name+"@"+c.run(t, "volume", "snapshot", name), volumeExport)
	if !canMount() {
		return
	}
	inv.Exports.Files = []change{
		{Op: "mkdir", Path: "dir"},
		{Op: "write", Path: "dir/file", Seed: 1, Size: 20_000},
		{Op: "write", Path: "sparse", Seed: 2, Offset: 1 << 20, Size: 100},
		{Op: "link", Path: "link", From: "dir/file"},
		{Op: "symlink", Path: "symlink", From: "dir"},
	}
	c.run(t, "fs", "create", name)
	c.mounted(t, name, func(root string) {
		for _, ch := range inv.Exports.Files {
			require.NoError(t, ch.apply(root))
		}
	})
	c.run(t, "fs", "export", name, filesExport)
}

// verifyExports imports them. The recordings of the first two releases have none; upgradeProcesses
// covers their exports.
func (inv *inventory) verifyExports(t *testing.T, c *cluster) {
	if inv.Exports == nil {
		return
	}
	const name = "imported"
	imported := inventory{Volumes: map[string][]string{name: slices.Clone(inv.Exports.Volume)}}
	c.run(t, "volume", "import", volumeExport, name)
	imported.verifyVolumes(t, c)
	if canMount() {
		c.run(t, "fs", "import", filesExport, name)
		c.mounted(t, name, func(root string) { requireTree(t, inv.Exports.Files, root) })
	}
}
