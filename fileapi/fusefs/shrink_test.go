package fusefs

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
)

// zeroWrites is a mount that counts the writes that contain zeros.
type zeroWrites struct {
	*mount.FS
	count *atomic.Int64
}

type zeroCountingFile struct {
	mount.File
	count *atomic.Int64
}

func (z zeroWrites) Open(ctx context.Context, who *machine.Caller, n machine.Ino, flags uint32) (mount.File, error) {
	f, err := z.FS.Open(ctx, who, n, flags)
	return zeroCountingFile{f, z.count}, err
}

func (f zeroCountingFile) Write(ctx context.Context, p []byte, off int64) (int, error) {
	if bytes.IndexByte(p, 0) >= 0 {
		f.count.Add(1)
	}
	return f.File.Write(ctx, p, off)
}

func TestWriteWhileAnotherHostTruncates(t *testing.T) {
	var zeros atomic.Int64
	fs := newEngines(t, 2)
	here := filepath.Join(mounted(t, zeroWrites{fs[0], &zeros}), "f")
	there := filepath.Join(mounted(t, fs[1]), "f")
	text := bytes.Repeat([]byte("x"), os.Getpagesize())
	require.NoError(t, os.WriteFile(there, text, 0o600))
	w := openFile(t, here, os.O_WRONLY|os.O_SYNC)
	zeroReads := countZeros(t, here)
	defer watch(here)()
	stop := repeatedly(func() { assert.NoError(t, os.Truncate(there, 100)) })
	for i := range 600 {
		time.Sleep(time.Duration(i%7) * 200 * time.Microsecond) // so that writes begin at any step of a refresh
		n, err := unix.Pwrite(int(w.Fd()), text, 0)
		assert.NoError(t, err)
		assert.Equal(t, len(text), n)
	}
	stop()
	assert.Zero(t, zeroReads(), "reads with zeros")
	require.Zero(t, zeros.Load(), "writes with zeros")
}

func TestFileOfHiddenUsersIsOpenedByItsHandle(t *testing.T) {
	here, _ := sharedFile(t)
	w := openFile(t, here, os.O_WRONLY)
	require.NoError(t, w.Truncate(100))
	var s unix.Stat_t
	require.NoError(t, unix.Stat(here, &s))
	p := &pages{kernel: new(connection), dir: filepath.Dir(here), device: func() uint64 { return s.Dev }}
	fd := p.borrow(&cachedFile{ino: machine.Ino(s.Ino)})
	require.Equal(t, os.Geteuid() == 0, fd >= 0)
	if fd >= 0 {
		defer unix.Close(fd)
		require.EqualValues(t, 100, kernelSize(fd))
	}
}

func TestSmallerSizeOfTheSameVersionIsARefresh(t *testing.T) {
	p := &pages{files: make(map[machine.Ino]*cachedFile)}
	require.Nil(t, p.claim(&machine.Attr{Ino: 7, Data: 3, Size: 4096}, p.begin(0), false))
	p.opened(7)
	require.NotNil(t, p.claim(&machine.Attr{Ino: 7, Data: 3, Size: 100}, p.begin(0), false))
}

func TestChangedMappingDoesNotUndoATruncation(t *testing.T) {
	for name, notice := range map[string]func(fd int) error{
		"fstat": func(fd int) error { return unix.Fstat(fd, new(unix.Stat_t)) },
		"flock": func(fd int) error { return unix.Flock(fd, unix.LOCK_EX) },
		"fsync": unix.Fsync,
	} {
		size := 5 * os.Getpagesize()
		here, there := sharedFile(t)
		require.NoError(t, os.WriteFile(there, bytes.Repeat([]byte("x"), size), 0o600))
		f := openFile(t, here, os.O_RDWR)
		pages, err := unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
		require.NoError(t, err)
		_, err = openFile(t, "/dev/zero", os.O_RDONLY).Read(pages[size-1:]) // a fault in Go code could stop the server
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(there, []byte("new"), 0o600))
		require.NoError(t, notice(int(f.Fd())))
		require.NoError(t, unix.Munmap(pages))
		require.NoError(t, f.Sync())
		require.Equal(t, "new", readFile(t, there), name)
	}
}

// The newer of two requests has seen a write that is not answered yet.
func TestOvertakenAttributesAreNoTruncation(t *testing.T) {
	p := &pages{files: make(map[machine.Ino]*cachedFile)}
	older := p.begin(0)
	require.Nil(t, p.claim(&machine.Attr{Ino: 7, Data: 3, Size: 4096}, p.begin(0), false))
	p.opened(7)
	a := &machine.Attr{Ino: 7, Data: 3, Size: 100}
	require.Nil(t, p.claim(a, older, false))
	require.True(t, p.lowers(a), "the kernel must discard them")
}
