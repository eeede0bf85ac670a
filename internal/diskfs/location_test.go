package diskfs

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// recordedMounts has datasets of two pools, a snapshot, and a bind mount as a container sees it.
const recordedMounts = `26 1 0:24 / / rw,relatime shared:1 - zfs rpool/ROOT/debian rw,xattr,posixacl
40 26 0:41 / /tank rw,noatime shared:20 - zfs tank rw,xattr,noacl
41 40 0:42 / /tank/disk\0401 rw,noatime shared:21 - zfs tank/cairn/disk\0401 rw,xattr,noacl
42 26 0:43 /volumes/d2 /srv/cairn/2 rw,noatime - zfs tank/docker rw,xattr,noacl
43 40 0:44 / /tank/.zfs/snapshot/old ro,relatime - zfs tank@old ro,xattr,noacl
44 26 0:45 / /tank2 rw,noatime - zfs tank2/cairn rw,xattr,noacl
`

// fakeKernel describes two drives, what is stacked on them, and two ZFS volumes.
func fakeKernel(t *testing.T) kernelTables {
	root := t.TempDir()
	k := kernelTables{sys: filepath.Join(root, "sys"), zvols: filepath.Join(root, "zvol"), mounts: filepath.Join(root, "mountinfo")}
	link := func(target string, path ...string) {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(path...)), 0o700))
		require.NoError(t, os.Symlink(filepath.Join(k.sys, target), filepath.Join(path...)))
	}
	device := func(name, dev string, partition bool, slaves ...string) {
		dir := filepath.Join(k.sys, name)
		require.NoError(t, os.MkdirAll(filepath.Join(dir, "slaves"), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, "dev"), []byte(dev+"\n"), 0o600))
		link(name, k.sys, "dev/block", dev)
		if partition {
			require.NoError(t, os.WriteFile(filepath.Join(dir, "partition"), nil, 0o600))
		}
		for _, s := range slaves {
			link(s, dir, "slaves", filepath.Base(s))
		}
	}
	device("sda", "8:0", false)
	device("sda/sda1", "8:1", true)
	device("sda/sda2", "8:2", true)
	device("sdb", "8:16", false)
	device("dm-0", "253:0", false, "sda/sda2")
	device("md0", "9:0", false, "sda/sda1", "sdb")
	device("zd0", "230:0", false)
	device("zd16", "230:16", false)
	device("zd16/zd16p1", "230:17", true)
	link("zd0", k.zvols, "tank/a")
	link("zd16", k.zvols, "tank/vms/b")
	link("dm-0", k.sys, "fs/btrfs/single/devices/dm-0")
	link("sda/sda1", k.sys, "fs/btrfs/raid/devices/sda1")
	link("sdb", k.sys, "fs/btrfs/raid/devices/sdb")
	require.NoError(t, os.WriteFile(k.mounts, []byte(recordedMounts), 0o600))
	return k
}

func TestDriveOf(t *testing.T) {
	k := fakeKernel(t)
	for dev, want := range map[string]string{
		"8:0": "8:0", "8:1": "8:0", "253:0": "8:0", "8:16": "8:16", "9:0": "9:0", "0:42": "0:42",
		"230:0": "zfs:tank", "230:17": "zfs:tank",
	} {
		got, err := k.driveOf(dev)
		require.NoError(t, err)
		require.Equal(t, want, got, dev)
	}
}

func TestDatasetsOfOnePoolAreOneDevice(t *testing.T) {
	k := fakeKernel(t)
	for minor, want := range map[uint32]string{24: "zfs:rpool", 41: "zfs:tank", 42: "zfs:tank", 43: "zfs:tank", 44: "zfs:tank", 45: "zfs:tank2", 99: "zfs:"} {
		l, err := k.locateZFS(unix.Mkdev(0, minor))
		require.NoError(t, err)
		require.Equal(t, []string{want, want}, []string{l.Filesystem(), l.Drive}, "0:%d", minor)
	}
}

func TestSubvolumesAreOnTheDriveOfTheirFilesystem(t *testing.T) {
	k := fakeKernel(t)
	for uuid, drive := range map[string]string{"single": "8:0", "raid": "btrfs:raid", "hidden": "btrfs:hidden"} {
		for _, subvolume := range []uint32{50, 51} {
			l, err := k.locateBtrfs(unix.Mkdev(0, subvolume), uuid)
			require.NoError(t, err)
			require.Equal(t, []string{"btrfs:" + uuid, drive}, []string{l.Filesystem(), l.Drive})
		}
	}
}

func TestLocateOnBtrfs(t *testing.T) {
	if _, err := exec.LookPath("mkfs.btrfs"); err != nil || testing.Short() {
		t.Skip("it needs btrfs-progs, and is not short")
	}
	dir := t.TempDir()
	runtime.LockOSThread() // the mounts end with the thread
	if unix.Unshare(unix.CLONE_NEWNS) != nil || unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, "") != nil {
		t.Skip("it needs a mount namespace")
	}
	run := func(script string) error {
		cmd := exec.Command("sh", "-ec", script)
		cmd.Dir = dir
		return cmd.Run()
	}
	t.Cleanup(func() { _ = run("umount -q bound a b") }) // some may not be mounted
	if run("for n in a b; do truncate -s 128m $n.img; mkfs.btrfs -q $n.img; mkdir $n; mount -o loop $n.img $n; done") != nil {
		t.Skip("it needs loop devices and btrfs in the kernel")
	}
	require.NoError(t, run("btrfs subvolume create a/1; btrfs subvolume create a/2; mkdir bound; mount --bind a/2 bound"))
	locate := func(path string) Location {
		l, err := Locate(filepath.Join(dir, path))
		require.NoError(t, err)
		return l
	}
	top := locate("a")
	for _, path := range []string{"a/1", "a/2", "bound"} {
		l := locate(path)
		require.NotEqual(t, top.Device, l.Device)
		require.Equal(t, []string{top.Filesystem(), top.Drive}, []string{l.Filesystem(), l.Drive})
	}
	require.NotEqual(t, top.Filesystem(), locate("b").Filesystem())
	require.NotEqual(t, top.Drive, locate("b").Drive)
}
