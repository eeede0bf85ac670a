package fusefs

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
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
		_, err := w.WriteAt(text, 0)
		assert.NoError(t, err)
	}
	stop()
	assert.Zero(t, zeroReads(), "reads with zeros")
	require.Zero(t, zeros.Load(), "writes with zeros")
}

func TestWriteStopsBeforeClearedBytes(t *testing.T) {
	text := bytes.Repeat([]byte("x"), 2*os.Getpagesize())
	cleared := bytes.Clone(text)
	clear(cleared[100:os.Getpagesize()])
	f := &cachedFile{opens: 1, extent: uint64(len(text)), most: uint64(len(text))}
	p := &pages{files: map[machine.Ino]*cachedFile{7: f}}

	call := newKernelCall()
	f.addClearingLocked(100, call)
	require.Equal(t, len(text), p.intact(7, &fuse.WriteIn{}, text))
	require.Zero(t, p.intact(7, &fuse.WriteIn{Offset: 200}, cleared[200:]))
	close(call.done)
	require.Equal(t, 100, p.intact(7, &fuse.WriteIn{}, cleared))
	require.Equal(t, len(text), p.intact(7, &fuse.WriteIn{}, cleared), "these zeros are the program's")

	p.mayLower(&machine.Attr{Ino: 7, Size: 100}, ticket{})
	require.Equal(t, 100, p.intact(7, &fuse.WriteIn{}, cleared))
	require.Equal(t, len(text), p.intact(7, &fuse.WriteIn{}, cleared), "these zeros are the program's")
}

func TestWriteOfZerosAfterOwnTruncationIsWhole(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	here, _ := sharedFile(t)
	w := openFile(t, here, os.O_RDWR)
	for range 5 {
		n, err := unix.Pwrite(int(w.Fd()), make([]byte, 5000), 0)
		require.NoError(t, err)
		require.Equal(t, 5000, n)
		require.NoError(t, w.Truncate(100))
		_, err = w.Stat()
		require.NoError(t, err)
	}
}
