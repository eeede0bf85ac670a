package kubernetes

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	// These three are also in testdata/guest/init.sh.
	guestName  = "guest"
	guestHost  = "192.168.76.15"
	guestShell = guestHost + ":7000"

	// guestTime is the limit for one step in the guest, whose processor is emulated.
	guestTime = 10 * time.Minute
)

// guest is a virtual machine with containerd and a kubelet. It has the images "cairn" and "workload".
type guest struct{ t *testing.T }

// startGuest returns when the guest is a ready node of the control plane.
func startGuest(t *testing.T, k *controlPlane, cairn string) *guest {
	t.Helper()
	root := installed(t, "roots/kubelet")
	kernels, err := filepath.Glob(filepath.Join(root, "boot/vmlinuz-*"))
	require.NoError(t, err)
	require.Len(t, kernels, 1)
	disk := buildGuestDisk(t, k, root, cairn)

	// QEMU makes the guest's connections from this network namespace. For the other direction it
	// listens here on the guest's own address. It replaces a source address only if that is loopback.
	run(t, "ip", "route", "replace", "local", guestHost, "dev", "lo", "src", "127.0.0.1")
	network := fmt.Sprintf("user,model=virtio-net-pci,net=%s/24,hostfwd=tcp:%s-:7000,hostfwd=tcp:%[1]s:10250-:10250", guestHost, guestShell)
	// The kernel has NVMe and ext4 built in, so it needs no initrd. The second line avoids what is slow
	// to emulate: other clocks than the TSC, frequent timers, and code whose address changes.
	const options = "root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet panic=-1 " +
		"tsc=reliable highres=off norandmaps mitigations=off init_on_alloc=0"
	startDaemon(t, filepath.Join(k.logs, "guest.log"), exec.Command("qemu-system-x86_64",
		"-accel", "tcg", "-m", "3072", "-nographic", "-no-reboot", "-nic", network,
		"-drive", "if=none,id=root,format=raw,cache=unsafe,file="+disk, "-device", "nvme,drive=root,serial=root",
		"-kernel", kernels[0], "-append", options+" init=/usr/bin/tini -- /init.sh"))
	g := &guest{t}
	t.Cleanup(func() {
		if t.Failed() {
			g.saveState(filepath.Join(k.logs, "guest-state.txt"))
		}
	})
	k.awaitFieldFor(guestTime, "True", `{.status.conditions[?(@.type=="Ready")].status}`, "node", guestName)
	return g
}

func buildGuestDisk(t *testing.T, k *controlPlane, root, cairn string) string {
	t.Helper()
	files, disk := t.TempDir(), filepath.Join(t.TempDir(), "disk")
	for name, source := range map[string]string{
		"usr/local/bin/kubelet":                       tool(t, "kubelet"),
		"etc/kubernetes/kubeconfig":                   k.kubeconfig,
		"etc/kubernetes/" + filepath.Base(k.caFile()): k.caFile(),
		"images/cairn.tar":                            buildImage(t, cairn),
	} {
		require.NoError(t, os.MkdirAll(filepath.Join(files, filepath.Dir(name)), 0o755))
		require.NoError(t, os.Symlink(source, filepath.Join(files, name)))
	}
	script, err := filepath.Abs("testdata/guest/build.sh")
	require.NoError(t, err)
	cmd := exec.CommandContext(t.Context(), "unshare", "--mount", "--pid", "--fork", "--kill-child", script, root, files, disk)
	cmd.Dir = t.TempDir()
	_, err = output(cmd)
	require.NoError(t, err)
	return disk
}

// buildImage packs a cairn binary into the image that `make dist` ships, and returns its archive.
func buildImage(t *testing.T, cairn string) string {
	t.Helper()
	dist, out := os.Getenv("TEST_CAIRN_DIST"), t.TempDir()
	if dist == "" {
		dist = filepath.Join(t.TempDir(), "dist")
		run(t, "go", "build", "-C", "../../deploy/dist", "-o", dist)
	}
	return filepath.Join(out, run(t, dist, "-source", "../..", "-out", out, "-formats", "image", cairn))
}

// try runs a Bash script as root in the guest, and returns both of its outputs.
func (g *guest) try(script string) (string, error) {
	conn, err := net.Dial("tcp", guestShell)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(settleTime)); err != nil {
		return "", err
	}
	if _, err := fmt.Fprintf(conn, "(set -e -o pipefail\n%s\n) </dev/null 2>&1; echo \"status $?\"; exit\n", script); err != nil {
		return "", err
	}
	reply, err := io.ReadAll(conn)
	out, ok := strings.CutSuffix(string(reply), "status 0\n")
	if !ok {
		return out, fmt.Errorf("in the guest: %s: %v\n%s", script, err, reply)
	}
	return strings.TrimSpace(out), nil
}

func (g *guest) run(script string) string {
	g.t.Helper()
	out, err := g.try(script)
	require.NoError(g.t, err)
	return out
}

// saveState writes the guest's processes, mounts and logs to a file.
func (g *guest) saveState(path string) {
	out, err := g.try("set +e; busybox ps; findmnt --list; dmesg; tail -n 200 /var/log/pods/*/*/*.log /var/log/cairn/*; true")
	if err != nil {
		out = err.Error()
	}
	_ = os.WriteFile(path, []byte(out+"\n"), 0o600) // the test has failed already
}
