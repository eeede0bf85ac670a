package fusefs

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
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

// measuredReads is a mount that keeps the length of its latest read.
type measuredReads struct {
	beforeRead
	length *atomic.Int64
}

type measuredFile struct {
	mount.File
	length *atomic.Int64
}

func (m measuredReads) Open(ctx context.Context, who *machine.Caller, n machine.Ino, flags uint32) (mount.File, error) {
	f, err := m.beforeRead.Open(ctx, who, n, flags)
	return measuredFile{f, m.length}, err
}

func (f measuredFile) Read(ctx context.Context, p []byte, off int64) (int, error) {
	n, err := f.File.Read(ctx, p, off)
	f.length.Store(int64(n))
	return n, err
}

// besideExtendingWrite runs read on a file of 2000 bytes. While the page is fetched, a write at the end
// begins to wait for it, and another host truncates the file to 100 bytes. The kernel takes no size then.
func besideExtendingWrite(t *testing.T, read func(f *os.File, fetched *atomic.Int64)) {
	fs := newEngines(t, 2)
	there := filepath.Join(mounted(t, fs[1]), "log")
	text := strings.Repeat("x", 2000)
	require.NoError(t, os.WriteFile(there, []byte(text), 0o600))
	var fetched atomic.Int64
	fetching, proceed := make(chan struct{}), make(chan struct{})
	hold := sync.OnceFunc(func() {
		close(fetching)
		<-proceed
	})
	here := filepath.Join(mounted(t, measuredReads{beforeRead{fs[0], hold}, &fetched}), "log")
	r, w := openFile(t, here, os.O_RDONLY), openFile(t, here, os.O_WRONLY)
	var all sync.WaitGroup
	all.Go(func() { read(r, &fetched) })
	<-fetching
	var writer atomic.Uint32
	all.Go(func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		writer.Store(uint32(unix.Gettid()))
		_, err := w.WriteAt([]byte("x"), int64(len(text)))
		assert.NoError(t, err)
	})
	assert.Eventually(t, func() bool { return threadState(writer.Load()) == stateBlocked }, time.Minute, time.Millisecond)
	assert.NoError(t, os.Truncate(there, 100))
	close(proceed)
	all.Wait()
	require.Equal(t, text[:100]+string(make([]byte, 1900))+"x", readFile(t, here))
}

func TestReadBesideAnExtendingWriteGetsNoPadding(t *testing.T) {
	besideExtendingWrite(t, func(f *os.File, fetched *atomic.Int64) {
		got := make([]byte, 2000)
		n, err := f.Read(got) // it repeats the call after EINTR
		assert.NoError(t, err)
		assert.Equal(t, 100, bytes.Count(got[:n], []byte("x")))
		assert.LessOrEqual(t, int64(n), fetched.Load(), "the program got more than the mount read")
	})
}

func TestPageFaultBesideAnExtendingWriteSucceeds(t *testing.T) {
	sink := openFile(t, filepath.Join(t.TempDir(), "sink"), os.O_WRONLY|os.O_CREATE)
	besideExtendingWrite(t, func(f *os.File, _ *atomic.Int64) {
		page, err := unix.Mmap(int(f.Fd()), 0, 100, unix.PROT_READ, unix.MAP_SHARED)
		assert.NoError(t, err)
		_, err = sink.Write(page) // a fault in Go code could stop the server
		assert.NoError(t, err)
		assert.NoError(t, unix.Munmap(page))
	})
}

func TestHiddenThreadMayHaveAMapping(t *testing.T) {
	p := &pages{device: func() uint64 { return 0 }}
	f := &cachedFile{ino: 7}
	require.False(t, p.mayBeMapped(f, uint32(os.Getpid())))
	require.True(t, p.mayBeMapped(f, 0))
}

// afterWrite is a mount that calls a function before it answers a write, which is committed by then.
type afterWrite struct {
	beforeRead
	hook func()
}

type committedFile struct {
	mount.File
	hook func()
}

func (a afterWrite) Open(ctx context.Context, who *machine.Caller, n machine.Ino, flags uint32) (mount.File, error) {
	f, err := a.beforeRead.Open(ctx, who, n, flags)
	return committedFile{f, a.hook}, err
}

func (f committedFile) Write(ctx context.Context, p []byte, off int64) (int, error) {
	defer f.hook()
	n, err := f.File.Write(ctx, p, off)
	return n, errors.Join(err, f.Sync(ctx))
}

// Some kernels lock a write's page again after the answer, and raise the size only then. That would uncover
// the padding of a short read.
func TestShortReadYieldsToAnAnsweredWrite(t *testing.T) {
	fs := newEngines(t, 2)
	there := filepath.Join(mounted(t, fs[1]), "log")
	text := bytes.Repeat([]byte("x"), os.Getpagesize())
	require.NoError(t, os.WriteFile(there, text[:100], 0o600))
	var writer atomic.Uint32
	var returned, waited atomic.Bool
	waits := func() bool {
		page, _ := waitsForPage(writer.Load())
		return page && !returned.Load()
	}
	written, fetching := make(chan struct{}), make(chan struct{})
	first := sync.OnceFunc(func() {
		close(fetching)
		stopped := func() bool { return returned.Load() || threadState(writer.Load()) == stateBlocked }
		assert.Eventually(t, stopped, time.Minute, time.Millisecond)
	})
	fetch := func() {
		first()
		waited.Store(waits())
	}
	here := filepath.Join(mounted(t, afterWrite{beforeRead{fs[0], fetch}, func() {
		close(written)
		select {
		case <-fetching:
		case <-time.After(time.Second): // the kernel keeps the page, or its lock
		}
	}}), "log")
	r, w := openFile(t, here, os.O_RDONLY), openFile(t, here, os.O_WRONLY)
	var all sync.WaitGroup
	defer all.Wait()
	all.Go(func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		writer.Store(uint32(unix.Gettid()))
		_, err := w.WriteAt(text, 0)
		returned.Store(true)
		assert.NoError(t, err)
	})
	<-written
	require.NoError(t, os.Truncate(there, 100))
	got := make([]byte, len(text))
	n, err := r.Read(got)
	require.NoError(t, err)
	require.Equal(t, text[:100], got[:n])
	require.False(t, waited.Load(), "the page was filled while the write waited for it")
}

func TestShortReadYieldsOnlyToAWriteThatMayBePending(t *testing.T) {
	const gone = 1 << 30 // a thread of which the kernel does not say what it waits for
	p := &pages{device: func() uint64 { return 0 }}
	in := &fuse.ReadIn{Size: uint32(os.Getpagesize())}
	in.Pid = uint32(os.Getpid())
	last := &reply{thread: gone, end: 2000}
	yields := func(f *cachedFile) bool {
		f.ino = 7
		return p.yieldsToWrite(f, in, 100, ticket{})
	}
	require.True(t, yields(&cachedFile{write: last, writable: true}))
	require.False(t, yields(&cachedFile{write: last}), "it bypassed the page cache")
	require.False(t, yields(&cachedFile{write: last, writable: true, overtaken: true}), "it has returned")
	require.False(t, yields(&cachedFile{write: last, writable: true, ends: writeEnds{{1, 2000}}}), "the read is older")
}
