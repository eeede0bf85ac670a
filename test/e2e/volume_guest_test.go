package e2e

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// A Linux kernel uses a volume with its own client, over two nodes, one of which
// dies: it sends again over the other what was not answered. And a machine starts from a volume.
func TestVolumeGuest(t *testing.T) {
	if !*long {
		t.Skip("a guest whose processor is emulated takes long: -long")
	}
	c := startCluster(t, testproc.Options{})
	t.Run("kernel client", func(t *testing.T) { testKernelClient(t, c) })
	require.NoError(t, c.StartAll(t.Context()))
	t.Run("boot", func(t *testing.T) { testBoot(t, c) })
}

// guestWrites makes a filesystem and files in it, tells of each that is synced,
// and has everything checked at the end.
const guestWrites = `
ip addr add 10.0.2.15/24 dev eth0; ip link set eth0 up
nbd-client -C 2 -persist -name disk 10.0.2.2 %s /dev/nbd0 </dev/null || echo no client
mkfs.ext4 -q /dev/nbd0 && mount /dev/nbd0 /mnt || echo no filesystem
for i in $(seq 1 40); do
  dd if=/dev/urandom of=/tmp/f bs=64k count=4 2>/dev/null
  cp /tmp/f /mnt/$i && sync && md5sum </tmp/f >>/tmp/sums && echo synced $i
done
umount /mnt
echo 3 >/proc/sys/vm/drop_caches
e2fsck -f -n /dev/nbd0 && echo sound
mount -o ro /dev/nbd0 /mnt
for i in $(seq 1 40); do md5sum </mnt/$i; done | cmp - /tmp/sums && echo all there
poweroff -f
`

func testKernelClient(t *testing.T, c *testproc.Cluster) {
	createVolume(t, c, volumeName)
	_, port, err := net.SplitHostPort(balance(t, nbdAddresses(c), true))
	require.NoError(t, err)
	g := startGuest(t, fmt.Sprintf(guestWrites, port), []string{"nbd-client", "mkfs.ext4", "e2fsck"}, []string{"virtio_pci", "virtio_net", "nbd"})
	g.wait("synced 10")
	c.Node("a1").Kill() // one of the two that it is connected to, and the volume's owner
	g.wait("synced 40")
	g.wait("sound")
	g.wait("all there")
}

// guestBoot goes on with what is on the first disk.
const guestBoot = `
mount /dev/vda /mnt && exec switch_root /mnt /sbin/init
`

// guestInit is the first process there. It counts its boots on its own disk.
const guestInit = `#!/bin/busybox sh
/bin/busybox mount -t proc proc /proc
/bin/busybox echo boot >>/boots
/bin/busybox sync
/bin/busybox echo boots: $(/bin/busybox wc -l </boots)
/bin/busybox mount -o remount,ro /
/bin/busybox poweroff -f
`

func testBoot(t *testing.T, c *testproc.Cluster) {
	root, image := t.TempDir(), filepath.Join(t.TempDir(), "image")
	for _, dir := range []string{"bin", "sbin", "dev", "proc"} {
		require.NoError(t, os.Mkdir(filepath.Join(root, dir), 0o755))
	}
	busybox, err := os.ReadFile("/bin/busybox")
	require.NoError(t, err, "install busybox-static")
	require.NoError(t, os.WriteFile(filepath.Join(root, "bin/busybox"), busybox, 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(root, "sbin/init"), []byte(guestInit), 0o755))
	program(t, "mkfs.ext4", "-q", "-d", root, image, "64M")
	createVolume(t, c, "root")
	program(t, "qemu-img", "convert", "-n", "-f", "raw", "-O", "raw", image, "nbd://"+c.Node("a1").NBD+"/root")
	for i, node := range []string{"b1", "c2"} {
		g := startGuest(t, guestBoot, nil, []string{"virtio_pci", "virtio_blk"},
			"-drive", "if=virtio,format=raw,file=nbd://"+c.Node(node).NBD+"/root")
		g.wait(fmt.Sprintf("boots: %d", i+1))
	}
}
