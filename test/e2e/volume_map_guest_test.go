package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// guestMaps uses a mapped volume. It learns from the test by the volume's size: 5 GiB means that
// every node has been killed. Any command that fails ends the guest.
const guestMaps = `
set -e
ip link set lo up; ip addr add 192.168.76.15/24 dev eth0; ip link set eth0 up; ip route add default via 192.168.76.2
export AWS_ACCESS_KEY_ID=%s AWS_SECRET_ACCESS_KEY=%s AWS_EC2_METADATA_DISABLED=true HOME=/tmp
trap 'cat /var/log/cairn/*; dmesg | tail -20' EXIT
disk=/dev/disk/by-id/cairn-db
map() { cairn volume map db --server %s --node %s; }
field() { cairn volume mapped --json | sed -n "s/.*\"$1\": \([0-9]*\).*/\1/p"; }
verify() {
  fio --name=v --directory=/mnt --ioengine=libaio --direct=1 --rw=randwrite --bsrange=4k-64k --iodepth=8 --size=4m \
    --fsync=32 --verify=crc32c --verify_backlog=64 --verify_fatal=1 --verify_state_save=0 --randseed=$RANDOM --output=/tmp/fio
}
map
test $(readlink $disk) = ../../nbd0
mkfs.ext4 -q $disk
mount -o noinit_itable $disk /mnt
(while [ ! -e /tmp/enough ]; do verify; echo verified; done) &
load=$!
while [ $(blockdev --getsize64 $disk) != $((5 << 30)) ]; do kill -0 $load; sleep 1; done
echo grown

kill -9 $(field worker_pid)
dd if=/dev/urandom of=/mnt/a bs=4k count=1 conv=fsync
echo worker replaced
kill -9 $(field pid)
sleep 2
cairn volume mapped | grep stopped
map
test $(readlink $disk) = ../../nbd0
dd if=/dev/urandom of=/mnt/b bs=4k count=1 conv=fsync
touch /tmp/enough
wait $load
echo device resumed

if cairn volume unmap db; then false; fi
fstrim /mnt
umount /mnt
e2fsck -f -n $disk
dd if=/dev/urandom of=$disk bs=1M seek=5119 count=1 oflag=direct
if dmesg | grep -i 'I/O error'; then false; fi
cairn volume unmap db
test ! -L $disk -a ! -e /sys/block/nbd0/pid

cairn volume map db --server %[3]s --node %[4]s --read-only
test $(blockdev --getro $disk) = 1
mount -o ro $disk /mnt
cairn volume unmap db --force
umount /mnt
map
mount -o noinit_itable $disk /mnt
verify
umount /mnt
cairn volume unmap db

cairn volume map db --server %[3]s --node %[4]s --driver loop
mount -o noinit_itable $disk /mnt
verify
umount /mnt
cairn volume unmap db
echo all done
poweroff -f
`

// The kernel's NBD driver serves ext4 without an error while each node is killed, and then the
// processes of the mapping.
func TestVolumeMapGuest(t *testing.T) {
	if !*long {
		t.Skip("a guest whose processor is emulated takes long: -long")
	}
	c := startCluster(t, testproc.Options{Network: true, Settings: []string{"nbd_tls: {auto: true}"}})
	createVolume(t, c, "db")
	keys, err := c.Keys()
	require.NoError(t, err)
	bin := t.TempDir()
	require.NoError(t, os.Symlink(cairnBinary, filepath.Join(bin, "cairn")))
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	a1 := c.Node("a1")
	script := fmt.Sprintf(guestMaps, keys.AccessKey, keys.Secret, a1.S3, a1.NBD)
	// The nodes' subnets begin at 10.0.0.0, so the guest needs another than QEMU's default.
	g := startGuest(t, script, []string{"cairn", "fio", "mkfs.ext4", "e2fsck"}, []string{"virtio_pci", "virtio_net", "nbd", "loop", "fuse"},
		"-m", "1024", "-nic", "user,model=virtio-net-pci,net=192.168.76.0/24")
	g.wait("verified")
	left := map[string]bool{}
	for _, n := range c.Nodes() {
		left[n.Name] = true
	}
	for len(left) > 0 {
		victim := volumeOf(t, c, "db").Owner
		for name := range left {
			if !left[victim] {
				victim = name
			}
		}
		delete(left, victim)
		n := c.Node(victim)
		n.Kill()
		g.skip()
		g.wait("verified") // may have been nearly done
		g.wait("verified")
		require.NoError(t, n.Start())
		require.NoError(t, n.WaitReady(t.Context()))
	}
	cairnJSON(t, a1, &volumeInfo{}, "volume", "resize", "db", "5GiB")
	for _, step := range []string{"grown", "worker replaced", "device resumed", "all done"} {
		g.wait(step)
	}
	t.Log(strings.Join(g.seen, "\n"))
}
