package compat

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// qemuIO returns the arguments that run commands on an image file or an NBD export.
func qemuIO(target string, commands ...string) []string {
	args := []string{"-f", "raw", target}
	for _, command := range commands {
		args = append(args, "-c", command)
	}
	return args
}

func (c *cluster) export(name string) string { return "nbd://" + c.nbd + "/" + name }

// writeVolumes writes to both volumes, takes a snapshot of each, and clones one of them.
func (inv *inventory) writeVolumes(t *testing.T, c *cluster) {
	for _, name := range []string{plain, encrypted} {
		size := inv.limit(5<<20, name == encrypted)
		commands := []string{
			fmt.Sprintf("write -P %d %d %d", inv.Round, inv.Round*size/4, size), // overlaps the previous round
			fmt.Sprintf("write -P %d %dM 4k", 100+inv.Round, 1024-inv.Round),
			fmt.Sprintf("write -z %d 4k", inv.Round*size/4),
			"flush",
		}
		program(t, "qemu-io", qemuIO(c.export(name), commands...)...)
		inv.Volumes[name] = append(inv.Volumes[name], commands...)
		inv.Volumes[name+"@"+c.run(t, "volume", "snapshot", name)] = slices.Clone(inv.Volumes[name])
	}
	if inv.Round == 1 {
		c.run(t, "volume", "clone", plain, "clone")
		inv.Volumes["clone"] = slices.Clone(inv.Volumes[plain])
	}
}

// writeToJournals writes to both volumes and keeps them attached. If the cluster is killed
// next, these writes exist only in the journals.
func (inv *inventory) writeToJournals(t *testing.T, c *cluster) {
	for _, name := range []string{plain, encrypted} {
		const command = "write -f -P 200 500M 12k" // -f: acknowledged when durable
		client := exec.CommandContext(t.Context(), "qemu-io", qemuIO(c.export(name))...)
		stdin, err := client.StdinPipe()
		require.NoError(t, err)
		stdout, err := client.StdoutPipe()
		require.NoError(t, err)
		require.NoError(t, client.Start())
		t.Cleanup(func() { _ = client.Wait() }) // killed by the test's context
		_, err = fmt.Fprintln(stdin, command)
		require.NoError(t, err)
		reply, err := bufio.NewReader(stdout).ReadString('\n')
		require.NoError(t, err)
		require.Contains(t, reply, "wrote 12288/12288 bytes")
		inv.Volumes[name] = append(inv.Volumes[name], command)
	}
}

// mapVolume maps a new volume. Each call of write adds a block through the
// device, and compares the whole volume over NBD.
func mapVolume(t *testing.T, c *cluster) (write, unmap func()) {
	if !canMount() {
		return func() {}, func() {}
	}
	const name = "mapped"
	c.run(t, "volume", "create", name, "--size", "1GiB")
	device := fieldOf(t, c.run(t, "volume", "map", name, "--json"), "device")
	inv := inventory{Volumes: map[string][]string{}}
	write = func() {
		n := len(inv.Volumes[name]) + 1
		command := fmt.Sprintf("write -P %d %dM 4k", n, n)
		program(t, "qemu-io", append(qemuIO(device, command, "flush"), "--cache=none")...)
		inv.Volumes[name] = append(inv.Volumes[name], command)
		inv.verifyVolumes(t, c)
	}
	return write, func() { c.run(t, "volume", "unmap", name) }
}

func (inv *inventory) verifyVolumes(t *testing.T, c *cluster) {
	for name, commands := range inv.Volumes {
		image := filepath.Join(t.TempDir(), "image")
		require.NoError(t, os.WriteFile(image, nil, 0o600))
		require.NoError(t, os.Truncate(image, 1<<30))
		program(t, "qemu-io", append(qemuIO(image, commands...), "--cache=unsafe")...)
		program(t, "qemu-img", "compare", "-f", "raw", "-F", "raw", image, c.export(name))
	}
}
