package fusefs

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
)

// appenders are the ways to append. The second one goes through the page cache.
var appenders = map[string]func(t *testing.T, path string) *os.File{
	"open": func(t *testing.T, path string) *os.File { return openFile(t, path, os.O_WRONLY|os.O_APPEND) },
	"fcntl": func(t *testing.T, path string) *os.File {
		f := openFile(t, path, os.O_WRONLY)
		_, err := unix.FcntlInt(f.Fd(), unix.F_SETFL, unix.O_APPEND)
		require.NoError(t, err)
		return f
	},
}

func appendSynced(t *testing.T, f *os.File, text string) {
	_, err := f.WriteString(text)
	require.NoError(t, err)
	require.NoError(t, f.Sync())
}

// The append lands inside the changed page, which still has the bytes that were cut off.
func TestChangedMappingDoesNotOverwriteAnAppend(t *testing.T) {
	for name, open := range appenders {
		for size, want := range map[int64]string{0: "new", 3: "Axxnew"} {
			t.Run(name+"/"+want, func(t *testing.T) {
				here, there := sharedFile(t)
				require.NoError(t, os.WriteFile(there, bytes.Repeat([]byte("x"), 20000), 0o600))
				f, appender := openFile(t, here, os.O_RDWR), open(t, here)
				page := mapPage(t, f)
				page.store('A')
				require.NoError(t, os.Truncate(there, size))
				appendSynced(t, appender, "new")
				require.NoError(t, f.Sync())
				require.Equal(t, want, readFile(t, there))

				_, err := f.Stat()
				require.NoError(t, err)
				page.store('B')
				require.NoError(t, f.Sync())
				require.Equal(t, "B"+want[1:], readFile(t, there), "later changes are written")
			})
		}
	}
}

// beforeAppend is a mount that calls a function before each append.
type beforeAppend struct {
	beforeRead
	hook func()
}

type appendHookedFile struct {
	mount.File
	hook func()
}

func (b beforeAppend) Open(ctx context.Context, who *machine.Caller, n machine.Ino, flags uint32) (mount.File, error) {
	f, err := b.beforeRead.Open(ctx, who, n, flags)
	return appendHookedFile{f, b.hook}, err
}

func (f appendHookedFile) Write(ctx context.Context, p []byte, off int64) (int, error) {
	if off < 0 {
		f.hook()
	}
	return f.File.Write(ctx, p, off)
}

// The page is fetched during the append, so it has padding where that lands.
func TestPageChangedDuringAnAppendDoesNotOverwriteIt(t *testing.T) {
	for name, open := range appenders {
		t.Run(name, func(t *testing.T) {
			fs := newEngines(t, 2)
			there := filepath.Join(mounted(t, fs[1]), "log")
			require.NoError(t, os.WriteFile(there, bytes.Repeat([]byte("x"), 20000), 0o600))
			arrived, changed := make(chan struct{}), make(chan struct{})
			var server atomic.Pointer[Server]
			var file unix.Stat_t
			require.NoError(t, unix.Stat(there, &file))
			// After any notice the kernel ignores the end of a short read.
			notify := func() { server.Load().bridge.kernel.dropAttributes(file.Ino) }
			server.Store(served(t, beforeAppend{beforeRead{fs[0], notify}, func() {
				arrived <- struct{}{}
				<-changed
			}}))
			here := filepath.Join(server.Load().dir, "log")
			f, appender := openFile(t, here, os.O_RDWR), open(t, here)
			page := mapPage(t, f)
			require.NoError(t, os.Truncate(there, 3))
			var all sync.WaitGroup
			all.Go(func() {
				defer close(changed)
				<-arrived
				changed <- struct{}{}
				<-arrived
				page.store('A')
			})
			appendSynced(t, appender, "one")
			appendSynced(t, appender, "two")
			all.Wait()
			require.NoError(t, f.Sync())
			require.Equal(t, "Axxonetwo", readFile(t, there))
		})
	}
}

// The append is committed but not answered when a program sees its bytes and changes them.
func TestChangeAfterTheTrueSizeWasSeenIsWritten(t *testing.T) {
	fs := newEngines(t, 2)
	there := filepath.Join(mounted(t, fs[1]), "log")
	require.NoError(t, os.WriteFile(there, bytes.Repeat([]byte("x"), 20000), 0o600))
	var appended atomic.Bool
	committed, changed := make(chan struct{}), make(chan struct{})
	here := filepath.Join(mounted(t, afterWrite{beforeRead{fs[0], func() {}}, func() {
		if !appended.Swap(true) {
			close(committed)
			<-changed
		}
	}}), "log")
	f, appender := openFile(t, here, os.O_RDWR), appenders["open"](t, here)
	page := mapPage(t, f)
	require.NoError(t, os.Truncate(there, 0))
	var all sync.WaitGroup
	all.Go(func() {
		defer close(changed)
		<-committed
		_, err := f.Stat()
		require.NoError(t, err)
		page.store('N')
	})
	appendSynced(t, appender, "new")
	all.Wait()
	require.NoError(t, f.Sync())
	require.Equal(t, "New", readFile(t, there))
}
