package fusefs

import (
	"encoding/binary"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
)

func TestAttributes(t *testing.T) {
	superuser(t)
	r := newRows(t)
	dir := mounted(t, r)
	f := filepath.Join(dir, "f")
	require.NoError(t, os.WriteFile(f, make([]byte, 5000), 0o600))
	before, after := time.Unix(-5, 7), time.Unix(9e9, 123456789)
	require.NoError(t, os.Chtimes(f, before, after))
	require.NoError(t, os.Chown(f, 12, 34))
	require.NoError(t, unix.Chmod(f, 0o4751))
	var s unix.Stat_t
	require.NoError(t, unix.Stat(f, &s))
	require.EqualValues(t, unix.S_IFREG|0o4751, s.Mode)
	require.EqualValues(t, []uint32{12, 34, 1}, []uint32{s.Uid, s.Gid, uint32(s.Nlink)})
	require.EqualValues(t, []int64{5000, 10}, []int64{s.Size, s.Blocks})
	require.Equal(t, before, time.Unix(s.Atim.Unix()))
	require.Equal(t, after, time.Unix(s.Mtim.Unix()))

	var x unix.Statx_t
	require.NoError(t, unix.Statx(unix.AT_FDCWD, f, 0, unix.STATX_BTIME, &x))
	a, err := r.Attr(t.Context(), machine.Ino(s.Ino))
	require.NoError(t, err)
	require.Equal(t, a.Btime, x.Btime.Sec*1e9+int64(x.Btime.Nsec))
	require.Equal(t, s.Mode, uint32(x.Mode))

	dev := filepath.Join(dir, "dev")
	require.NoError(t, unix.Mknod(dev, unix.S_IFCHR|0o600, int(unix.Mkdev(300, 70000))))
	require.NoError(t, unix.Stat(dev, &s))
	require.EqualValues(t, unix.S_IFCHR|0o600, s.Mode)
	require.Equal(t, unix.Mkdev(300, 70000), s.Rdev)
}

// TestDefaultACLComesBeforeTheUmask needs the kernel to leave the umask to us.
func TestDefaultACLComesBeforeTheUmask(t *testing.T) {
	superuser(t) // the root directory is his
	dir := mounted(t, newRows(t))
	acl := binary.LittleEndian.AppendUint32(nil, 2)
	for _, e := range [][3]uint32{{1, 7, ^uint32(0)}, {2, 7, 1000}, {4, 5, ^uint32(0)}, {16, 7, ^uint32(0)}, {32, 5, ^uint32(0)}} {
		acl = binary.LittleEndian.AppendUint16(acl, uint16(e[0]))
		acl = binary.LittleEndian.AppendUint16(acl, uint16(e[1]))
		acl = binary.LittleEndian.AppendUint32(acl, e[2])
	}
	require.NoError(t, unix.Setxattr(dir, "system.posix_acl_default", acl, 0))
	defer unix.Umask(unix.Umask(0o077))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "f"), nil, 0o666))
	i, err := os.Stat(filepath.Join(dir, "f"))
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o664), i.Mode())
}

// TestGroupsOfTheCaller makes a file where only a further group of the caller may.
func TestGroupsOfTheCaller(t *testing.T) {
	superuser(t)
	dir := mounted(t, newRows(t))
	shared := filepath.Join(dir, "shared")
	require.NoError(t, os.Mkdir(shared, 0o700))
	require.NoError(t, os.Chown(shared, 0, 50))
	require.NoError(t, os.Chmod(shared, 0o770))
	touch := func(groups ...uint32) error {
		c := exec.CommandContext(t.Context(), "touch", filepath.Join(shared, "f"))
		c.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 1000, Gid: 1000, Groups: groups}}
		return c.Run()
	}
	require.Error(t, touch(49))
	require.NoError(t, touch(49, 50))
}

// TestProgramsThatNobodyMayRead runs one that its user may only run.
func TestProgramsThatNobodyMayRead(t *testing.T) {
	superuser(t)
	program := filepath.Join(mounted(t, newEngines(t, 1)[0]), "true")
	b, err := os.ReadFile("/bin/true")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(program, b, 0o700))
	run := func() error {
		c := exec.CommandContext(t.Context(), "sh", "-c", program) // this process waits until it has become sh
		c.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 1000, Gid: 1000}}
		return c.Run()
	}
	require.Error(t, run())
	require.NoError(t, os.Chmod(program, 0o711))
	require.NoError(t, run())
}

// TestCapabilitiesGoWithAChange allocates space in a program, whose capabilities the kernel takes
// away then, though the user may not do that himself.
func TestCapabilitiesGoWithAChange(t *testing.T) {
	superuser(t)
	program := filepath.Join(mounted(t, newRows(t)), "program")
	require.NoError(t, os.WriteFile(program, nil, 0o600))
	require.NoError(t, os.Chmod(program, 0o666))
	ping := binary.LittleEndian.AppendUint32(nil, 0x2000001) // revision 2, effective
	ping = binary.LittleEndian.AppendUint32(ping, 1<<unix.CAP_NET_RAW)
	require.NoError(t, unix.Setxattr(program, "security.capability", append(ping, make([]byte, 12)...), 0))
	c := exec.CommandContext(t.Context(), "fallocate", "-l", "4096", program)
	c.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 1000, Gid: 1000}}
	out, err := c.CombinedOutput()
	require.NoError(t, err, "%s", out)
	_, err = unix.Getxattr(program, "security.capability", nil)
	require.ErrorIs(t, err, unix.ENODATA)
}

// TestHandles opens what another kernel has found.
func TestHandles(t *testing.T) {
	superuser(t)
	fs := newEngines(t, 2)
	here, there := mounted(t, fs[0]), mounted(t, fs[1])
	require.NoError(t, os.MkdirAll(filepath.Join(here, "a/b"), 0o755))
	f, err := os.Create(filepath.Join(here, "a/b/f"))
	require.NoError(t, err)
	defer f.Close()
	root, err := unix.Open(there, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	require.NoError(t, err)
	defer unix.Close(root)
	opened := func(path string) (string, error) {
		h, _, err := unix.NameToHandleAt(unix.AT_FDCWD, filepath.Join(here, path), 0)
		require.NoError(t, err)
		if path == "a/b/f" {
			require.NoError(t, os.Remove(f.Name())) // it is open still
		}
		fd, err := unix.OpenByHandleAt(root, h, unix.O_RDONLY)
		if err != nil {
			return "", err
		}
		defer unix.Close(fd)
		return os.Readlink(fmt.Sprintf("/proc/self/fd/%d", fd))
	}
	require.NoError(t, os.WriteFile(filepath.Join(here, "a/g"), nil, 0o600))
	for _, path := range []string{"a/g", "a/b"} {
		found, err := opened(path)
		require.NoError(t, err)
		require.Contains(t, []string{filepath.Join(there, path), "/"}, found, "a file may have lost its directory")
	}
	_, err = opened("a/b/f")
	require.ErrorIs(t, err, unix.ESTALE)
}

// TestMappingsSeeChanges needs the kernel to be told: it asks for nothing when mapped
// pages are read.
func TestMappingsSeeChanges(t *testing.T) {
	r := newRows(t)
	dir := mounted(t, r)
	n := r.put(t, "f", "old")
	m := newMapping(t, filepath.Join(dir, "f"), os.O_RDONLY)
	require.Equal(t, "old", m.read(t, 3))
	r.put(t, "f", "new")
	r.tell(mount.Change{Ino: n, Pages: true})
	require.Equal(t, "new", m.read(t, 3))
	r.tell(mount.Change{Ino: machine.Root, Name: "f"})
	r.tell(mount.Change{Ino: n + 1}) // of which the kernel knows nothing
}
