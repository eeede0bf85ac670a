package compat

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// writeVersion4 stores what only cluster version 4 and later can.
func (inv *inventory) writeVersion4(t *testing.T, c *cluster) {
	name := fmt.Sprint("reverted", inv.Round)
	kept := []string{"write -P 1 0 8k", "flush"}
	undone := []string{"write -P 2 4k 8k", "flush"}
	later := []string{"write -P 3 6k 4k", "flush"}
	c.run(t, "volume", "create", name, "--size", "1GiB", "--type", "unlimited")
	program(t, "qemu-io", qemuIO(c.export(name), kept...)...)
	snapshot := c.run(t, "volume", "snapshot", name)
	program(t, "qemu-io", qemuIO(c.export(name), undone...)...)
	c.retry(t, "volume", "revert", name+"@"+snapshot) // the client's connection ends a moment after it does
	program(t, "qemu-io", qemuIO(c.export(name), later...)...)
	inv.Volumes[name] = slices.Concat(kept, later)

	network := fmt.Sprintf("192.0.2.%d/32", inv.Round)
	c.run(t, "fs", "nfs", "create", plain, "--network", network)
	inv.Networks = append(inv.Networks, network)
}

func (inv *inventory) verifyVersion4(t *testing.T, c *cluster) {
	for _, network := range inv.Networks {
		require.Contains(t, c.run(t, "fs", "nfs", "show", plain), network)
	}
}
