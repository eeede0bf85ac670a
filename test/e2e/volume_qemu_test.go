package e2e

import (
	"bufio"
	"io"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// monitor is that of a QEMU whose machine does not run.
type monitor struct {
	t   *testing.T
	in  io.Writer
	out *bufio.Scanner
}

func startMonitor(t *testing.T, args ...string) *monitor {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "qemu-system-x86_64", append([]string{"-M", "q35", "-S", "-nodefaults", "-display", "none", "-monitor", "stdio"}, args...)...)
	in, err := cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	cmd.Stderr = cmd.Stdout
	require.NoError(t, cmd.Start(), "install qemu-system-x86_64")
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	return &monitor{t, in, bufio.NewScanner(out)}
}

// say gives a command and waits for a line that begins with its answer.
func (m *monitor) say(command, answer string) {
	m.t.Helper()
	_, err := io.WriteString(m.in, command+"\n")
	require.NoError(m.t, err)
	for m.out.Scan() {
		line := strings.TrimSpace(m.out.Text())
		if strings.HasPrefix(line, answer) {
			return
		}
		require.NotContains(m.t, line, "Error:", command)
	}
	require.Fail(m.t, "the monitor has ended", command)
}

// A volume grows while QEMU has it as a drive, by the lines that the command line prints.
func testVolumeGrows(t *testing.T, c *testproc.Cluster) {
	createVolume(t, c, "grow")
	var lines struct{ VM string }
	cairnJSON(t, c.Node("b1"), &lines, "volume", "attach", "grow")
	_, args, ok := strings.Cut(lines.VM, "… ")
	require.True(t, ok)
	m := startMonitor(t, strings.Fields(args)...)
	m.say(`qemu-io virtio0 "write 0 4k"`, "wrote 4096/4096")
	m.say("qemu-io virtio0 length", "4 GiB")
	out, err := c.Node("a2").Cairn(t.Context(), "volume", "resize", "grow", "6GiB")
	require.NoError(t, err)
	run := strings.Split(string(out), "\n")
	for i, line := range run {
		if strings.HasPrefix(line, "  cairn volume disconnect") {
			_, err := c.Node("a2").Cairn(t.Context(), strings.Fields(line)[1:]...)
			require.NoError(t, err)
			m.say(strings.TrimSpace(run[i+1]), "read 512/512")
			m.say(strings.TrimSpace(run[i+2]), "")
			m.say("qemu-io virtio0 length", "6 GiB")
			m.say(`qemu-io virtio0 "write 5g 4k"`, "wrote 4096/4096")
			return
		}
	}
	require.Fail(t, "no line for virtual machines", "%s", out)
}
