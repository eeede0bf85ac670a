package diskfs_test

import (
	"bytes"
	"context"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/diskfs"
)

// device is the image of a disk, a file of a FUSE filesystem, that gives no request
// its bytes if they contain the mark: so do real ones with a bad sector.
type device struct {
	fs.Inode
	mu    sync.Mutex
	image []byte
	bad   []byte // the mark, once the sector is bad
}

func (d *device) Getattr(_ context.Context, _ fs.FileHandle, out *fuse.AttrOut) syscall.Errno {
	out.Mode, out.Size = syscall.S_IFREG|0o600, uint64(len(d.image))
	return 0
}

func (d *device) Open(context.Context, uint32) (fs.FileHandle, uint32, syscall.Errno) {
	return nil, fuse.FOPEN_DIRECT_IO, 0
}

func (d *device) Read(_ context.Context, _ fs.FileHandle, b []byte, off int64) (fuse.ReadResult, syscall.Errno) {
	d.mu.Lock()
	defer d.mu.Unlock()
	n := copy(b, d.image[off:])
	if d.bad != nil && bytes.Contains(b[:n], d.bad) {
		return nil, syscall.EIO
	}
	return fuse.ReadResultData(b[:n]), 0
}

func (d *device) Write(_ context.Context, _ fs.FileHandle, b []byte, off int64) (uint32, syscall.Errno) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return uint32(copy(d.image[off:], b)), 0
}

func (d *device) Fsync(context.Context, fs.FileHandle, uint32) syscall.Errno { return 0 }

// mount makes a file system on the device and returns its directory.
func (d *device) mount(t *testing.T) string {
	if _, err := os.Stat("/dev/fuse"); err != nil || os.Geteuid() != 0 {
		t.Skip("mounting needs root and /dev/fuse")
	}
	outer, dir := t.TempDir(), t.TempDir()
	root := &fs.Inode{}
	server, err := fs.Mount(outer, root, &fs.Options{OnAdd: func(ctx context.Context) {
		root.AddChild("image", root.NewPersistentInode(ctx, d, fs.StableAttr{}), true)
	}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, server.Unmount()) })
	run := func(name string, args ...string) string {
		out, err := exec.Command(name, args...).CombinedOutput()
		require.NoError(t, err, "%s: %s", name, out)
		return strings.TrimSpace(string(out))
	}
	loop := run("losetup", "--find", "--show", filepath.Join(outer, "image"))
	t.Cleanup(func() { run("losetup", "--detach", loop) })
	run("mkfs.ext4", "-q", loop)
	run("mount", loop, dir)
	t.Cleanup(func() { run("umount", dir) })
	return dir
}

// The kernel reads ahead, and gives nothing of a piece in which one sector is bad.
func TestBadSectorKeepsNothingElseBack(t *testing.T) {
	d := &device{image: make([]byte, 64<<20)}
	f, err := diskfs.OS(d.mount(t)).Create("file")
	require.NoError(t, err)
	defer f.Close()
	const bad, page = 3<<20 + 5*4096, 4096
	mark := []byte("the sector with this text cannot be read")
	body := make([]byte, 8<<20)
	rand.NewChaCha8([32]byte{}).Read(body)
	copy(body[bad+100:], mark)
	require.NoError(t, f.WriteVec([][]byte{body}, 0))
	require.NoError(t, f.Sync())
	f.DropCache(0, int64(len(body)))
	d.mu.Lock()
	d.bad = mark
	d.mu.Unlock()

	got := make([]byte, len(body))
	n, err := f.ReadAt(got, 0)
	require.ErrorIs(t, err, syscall.EIO)
	require.Equal(t, bad, n)
	n, err = f.ReadAt(got[bad:], bad)
	require.ErrorIs(t, err, syscall.EIO)
	require.Zero(t, n)
	_, err = f.ReadAt(got[bad+page:], bad+page)
	require.NoError(t, err)
	copy(got[bad:], body[bad:bad+page])
	require.True(t, bytes.Equal(body, got))
}
