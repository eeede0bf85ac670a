package fusefs

import (
	"bytes"
	"context"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
)

// sharedFile returns the path of one empty file on two hosts.
func sharedFile(t *testing.T) (here, there string) {
	fs := newEngines(t, 2)
	here, there = filepath.Join(mounted(t, fs[0]), "log"), filepath.Join(mounted(t, fs[1]), "log")
	require.NoError(t, os.WriteFile(here, nil, 0o600))
	return here, there
}

func openFile(t *testing.T, path string, flags int) *os.File {
	f, err := os.OpenFile(path, flags, 0)
	require.NoError(t, err)
	t.Cleanup(func() { _ = f.Close() })
	return f
}

// repeatedly calls each function in a loop of its own, until the result is called.
func repeatedly(steps ...func()) (stop func()) {
	var ended atomic.Bool
	var all sync.WaitGroup
	for _, step := range steps {
		all.Go(func() {
			for !ended.Load() {
				step()
			}
		})
	}
	return func() {
		ended.Store(true)
		all.Wait()
	}
}

// countZeros reads a file from its start again and again. The result stops that, and returns how many
// reads had zeros.
func countZeros(t *testing.T, path string) (stop func() int64) {
	var zeros atomic.Int64
	var readers []func()
	for range 3 {
		r, p := openFile(t, path, os.O_RDONLY), make([]byte, 1<<16)
		readers = append(readers, func() {
			n, err := r.ReadAt(p, 0)
			if err != io.EOF {
				assert.NoError(t, err)
			}
			if at := bytes.IndexByte(p[:n], 0); at >= 0 && zeros.Add(1) <= 5 {
				t.Logf("%d of %d bytes are zeros, from %d on", bytes.Count(p[:n], []byte{0}), n, at)
			}
		})
	}
	end := repeatedly(readers...)
	return func() int64 {
		end()
		return zeros.Load()
	}
}

// beforeRead is a mount that calls a function before each read.
type beforeRead struct {
	*mount.FS
	hook func()
}

type hookedFile struct {
	mount.File
	hook func()
}

func (b beforeRead) Open(ctx context.Context, who *machine.Caller, n machine.Ino, flags uint32) (mount.File, error) {
	f, err := b.FS.Open(ctx, who, n, flags)
	return hookedFile{f, b.hook}, err
}

func (f hookedFile) Read(ctx context.Context, p []byte, off int64) (int, error) {
	f.hook()
	return f.File.Read(ctx, p, off)
}

// The kernel ignores the end of a short read if it has got attributes since it sent the request.
func TestTruncationAfterTheKernelSentARead(t *testing.T) {
	truncateAfterRead(t, os.O_RDONLY)
	truncateAfterRead(t, os.O_RDWR)
}

func truncateAfterRead(t *testing.T, flags int) {
	for _, size := range []int{0, 100, 4096, 5000} {
		fs := newEngines(t, 2)
		there := filepath.Join(mounted(t, fs[1]), "log")
		text := bytes.Repeat([]byte("x"), 10000)
		require.NoError(t, os.WriteFile(there, text, 0o600))
		var path atomic.Value
		here := filepath.Join(mounted(t, beforeRead{fs[0], sync.OnceFunc(func() {
			_, err := os.Stat(path.Load().(string))
			assert.NoError(t, err)
			assert.NoError(t, os.Truncate(there, int64(size)))
		})}), "log")
		path.Store(here)
		got := make([]byte, len(text))
		n, err := unix.Pread(int(openFile(t, here, flags).Fd()), got, 0)
		require.NoError(t, err)
		require.Equal(t, size, n)
		require.Equal(t, text[:size], got[:n])
	}
}

// As with `> file`.
func TestReadWhileAnotherHostRewrites(t *testing.T) {
	here, there := sharedFile(t)
	defer watch(here)()
	zeros := countZeros(t, here)
	for i := range 150 {
		assert.NoError(t, os.WriteFile(there, bytes.Repeat([]byte("x"), 100+i%3*5000), 0o600))
	}
	require.Zero(t, zeros(), "reads with zeros")
}

// As with logrotate's copytruncate, on another host than the log's writer and readers.
func TestReadWhileAnotherHostRotates(t *testing.T) {
	here, there := sharedFile(t)
	w := openFile(t, here, os.O_WRONLY|os.O_APPEND|os.O_SYNC)
	zeros := countZeros(t, here)
	var appends atomic.Int64
	stop := repeatedly(func() {
		_, err := w.Write(bytes.Repeat([]byte("x"), 700))
		assert.NoError(t, err)
		appends.Add(1)
	})
	for appends.Load() < 500 {
		assert.NoError(t, os.Truncate(there, 0))
		_, err := os.Stat(here)
		assert.NoError(t, err)
	}
	stop()
	require.Zero(t, zeros(), "reads with zeros")
}

// The kernel extends the file over a cached page that lacks the other host's bytes.
func TestReadWhileHostsExtendInTurn(t *testing.T) {
	const record = "one more line\n"
	runtime.LockOSThread() // the server cannot wait for a writer that it has never heard of
	defer runtime.UnlockOSThread()
	here, there := sharedFile(t)
	writers := []*os.File{openFile(t, here, os.O_RDWR|os.O_SYNC), openFile(t, there, os.O_RDWR|os.O_SYNC)}
	zeros := countZeros(t, here)
	for i := range 400 {
		_, err := writers[i%2].WriteAt([]byte(record), int64(i*len(record)))
		assert.NoError(t, err)
	}
	require.Zero(t, zeros(), "reads with zeros")
}

// Writes through the page cache do not turn into zeros when another host's changes drop the pages.
func TestReadOwnLogThatAnotherHostChanges(t *testing.T) {
	const record = "one more line\n"
	here, there := sharedFile(t)
	w, other := openFile(t, here, os.O_WRONLY), openFile(t, there, os.O_WRONLY|os.O_SYNC)
	zeros := countZeros(t, here)
	stop := repeatedly(func() {
		_, err := other.WriteAt([]byte(record), 0)
		assert.NoError(t, err)
	})
	for i := range 1000 {
		_, err := w.WriteAt([]byte(record), int64(i*len(record)))
		assert.NoError(t, err)
	}
	stop()
	require.Zero(t, zeros(), "reads with zeros")
}
