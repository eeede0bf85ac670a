package fusefs

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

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

// mapFile returns a mapping that only system calls may use, as [sharedPage.copy] does.
func mapFile(t *testing.T, f *os.File, size int) []byte {
	mapping, err := unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, unix.Munmap(mapping)) })
	return mapping
}

// cachePage makes an empty file one that has had a page, so that its appends are checked.
func cachePage(t *testing.T, f *os.File) {
	_, err := f.Write(make([]byte, os.Getpagesize()))
	require.NoError(t, err)
	require.NoError(t, f.Truncate(0))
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
func TestChangeOfBytesThatAreBeingAppendedIsWritten(t *testing.T) {
	for name, stat := range map[string]bool{"after stat": true, "after a page fault": false} {
		t.Run(name, func(t *testing.T) {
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
				if stat {
					_, err := f.Stat()
					require.NoError(t, err)
				}
				page.store('N')
			})
			appendSynced(t, appender, "new")
			all.Wait()
			require.NoError(t, f.Sync())
			require.Equal(t, "New", readFile(t, there))
		})
	}
}

// Dropping the changed pages before the new end takes long, and the program does not ask for the size.
func TestChangeRightAfterAnAppendIsWritten(t *testing.T) {
	const pages = 200
	size := os.Getpagesize()
	for name, open := range appenders {
		t.Run(name, func(t *testing.T) {
			here, there := sharedFile(t)
			require.NoError(t, os.WriteFile(there, bytes.Repeat([]byte("x"), (pages+3)*size), 0o600))
			f, appender := openFile(t, here, os.O_RDWR), open(t, here)
			mapping := mapFile(t, f, (pages+1)*size)
			copier := mapPage(t, f)
			for page := range slices.Chunk(mapping, size) {
				copier.copy(page[:1], []byte("A"))
			}
			end := pages*size + 1
			require.NoError(t, os.Truncate(there, int64(end)))
			_, err := appender.WriteString("new")
			require.NoError(t, err)
			copier.copy(mapping[end:end+1], []byte("N"))
			require.NoError(t, f.Sync())
			got := readFile(t, there)
			require.Equal(t, "ANew", got[end-1:])
			require.Equal(t, pages+1, strings.Count(got, "A"))
		})
	}
}

// The kernel puts an append through the page cache where the other host's bytes are.
func TestChangedMappingDoesNotMoveAnAppend(t *testing.T) {
	for name, open := range appenders {
		t.Run(name, func(t *testing.T) {
			here, there := sharedFile(t)
			require.NoError(t, os.WriteFile(there, []byte("xxx"), 0o600))
			f, appender := openFile(t, here, os.O_RDWR), open(t, here)
			page := mapPage(t, f)
			page.store('A')
			appendSynced(t, appender, "one")
			page.store('A')
			_, err := f.WriteAt([]byte("y"), 1)
			require.NoError(t, err)
			page.store('B')
			appendSynced(t, appenders["open"](t, there), "--")
			appendSynced(t, appender, "hello")
			require.NoError(t, f.Sync())
			require.Equal(t, "Byxone--hello", readFile(t, there))
		})
	}
}

// A page fault has lowered the kernel's size, and no attributes have told it that.
func TestChangedMappingDoesNotMoveAnAppendAfterATruncation(t *testing.T) {
	for name, open := range appenders {
		t.Run(name, func(t *testing.T) {
			here, there := sharedFile(t)
			require.NoError(t, os.WriteFile(there, bytes.Repeat([]byte("x"), 20000), 0o600))
			f, appender := openFile(t, here, os.O_RDWR), open(t, here)
			page := mapPage(t, f)
			require.NoError(t, os.Truncate(there, 3))
			page.load()
			time.Sleep(50 * time.Millisecond) // lowering the size drops the page once more
			page.load()
			_, err := f.WriteAt([]byte("y"), 1)
			require.NoError(t, err)
			require.NoError(t, f.Sync())
			page.store('B')
			appendSynced(t, appenders["open"](t, there), "--")
			appendSynced(t, appender, "hello")
			require.NoError(t, f.Sync())
			require.Equal(t, "Byx--hello", readFile(t, there))
		})
	}
}

// So they need no cluster.
func TestAppendsToAFileWithoutPagesAskForNothing(t *testing.T) {
	for name, open := range appenders {
		t.Run(name, func(t *testing.T) {
			var calls atomic.Int64
			here := filepath.Join(mounted(t, afterAttr{newEngines(t, 1)[0], func() { calls.Add(1) }}), "log")
			openFile(t, here, os.O_RDWR|os.O_CREATE)
			appender := open(t, here)
			calls.Store(0)
			for range 3 {
				_, err := appender.WriteString("line\n")
				require.NoError(t, err)
			}
			require.Zero(t, calls.Load())
		})
	}
}

// This is what fdopen(mkstemp(name), "a") does. Each call of Attr would commit the earlier appends.
func TestAppendsToAFileThatMayBeMappedAreBatched(t *testing.T) {
	const appends = 200
	for _, size := range []int{5, os.Getpagesize(), 3 * os.Getpagesize()} {
		t.Run(strconv.Itoa(size), func(t *testing.T) {
			fs := newEngines(t, 2)
			var calls atomic.Int64
			here := filepath.Join(mounted(t, afterAttr{fs[0], func() { calls.Add(1) }}), "log")
			there := filepath.Join(mounted(t, fs[1]), "log")
			f := openFile(t, here, os.O_RDWR|os.O_CREATE)
			_, err := unix.FcntlInt(f.Fd(), unix.F_SETFL, unix.O_APPEND)
			require.NoError(t, err)
			cachePage(t, f)
			line := strings.Repeat("x", size-1) + "\n"
			for range 2 { // the second time, the kernel's size is too large
				calls.Store(0)
				for range appends {
					_, err := f.WriteString(line)
					require.NoError(t, err)
				}
				require.Less(t, calls.Load(), int64(appends/10))
				require.NoError(t, f.Sync())
				require.Equal(t, strings.Repeat(line, appends), readFile(t, there))
				require.NoError(t, os.Truncate(there, 0))
			}
		})
	}
}

// Each host's commits would make the other one ask for the size again.
func TestAppendsBesideAnotherHostAreBatched(t *testing.T) {
	const appends = 100
	fs := newEngines(t, 2)
	var calls atomic.Int64
	here := filepath.Join(mounted(t, afterAttr{fs[0], func() { calls.Add(1) }}), "log")
	there := filepath.Join(mounted(t, fs[1]), "log")
	require.NoError(t, os.WriteFile(here, nil, 0o600))
	cachePage(t, openFile(t, here, os.O_RDWR))
	local, remote := appenders["fcntl"](t, here), appenders["open"](t, there)
	calls.Store(0)
	for range appends {
		appendSynced(t, remote, "b")
		_, err := local.WriteString("a")
		require.NoError(t, err)
	}
	require.Less(t, calls.Load(), int64(appends/10))
	require.NoError(t, local.Sync())
	got := readFile(t, there)
	require.Len(t, got, 2*appends)
	require.Equal(t, appends, strings.Count(got, "a"))
}

// The first append has dropped all pages. A page fault or a write of whole pages then adds some again.
func TestPagesThatAreCachedAfterAnAppendDoNotOverwriteTheNext(t *testing.T) {
	for name, open := range appenders {
		for way, rewrite := range map[string]bool{"read": false, "written": true} {
			t.Run(name+"/"+way, func(t *testing.T) {
				here, there := sharedFile(t)
				require.NoError(t, os.WriteFile(there, bytes.Repeat([]byte("x"), 4*os.Getpagesize()), 0o600))
				f, appender := openFile(t, here, os.O_RDWR), open(t, here)
				page := mapPage(t, f)
				page.store('A')
				require.NoError(t, os.Truncate(there, int64(2*os.Getpagesize())))
				appendSynced(t, appender, "one")
				if rewrite {
					_, err := f.WriteAt(bytes.Repeat([]byte("x"), os.Getpagesize()), 0)
					require.NoError(t, err)
					require.NoError(t, f.Sync())
				}
				page.load() // a read lowers the kernel's size, which drops the pages once more
				time.Sleep(50 * time.Millisecond)
				page.load()
				require.NoError(t, os.Truncate(there, 3))
				page.store('B')
				appendSynced(t, appender, "two")
				require.NoError(t, f.Sync())
				require.Equal(t, "Bxxtwo", readFile(t, there))
			})
		}
	}
}

// afterAttr is a mount that calls a function before Attr returns.
type afterAttr struct {
	*mount.FS
	hook func()
}

func (h afterAttr) Attr(ctx context.Context, n machine.Ino) (*machine.Attr, error) {
	defer h.hook()
	return h.FS.Attr(ctx, n)
}

// While an append asks for the size, a program sees a later one and changes the other host's new bytes.
func TestChangeDuringAnAppendsLookAtTheSizeIsWritten(t *testing.T) {
	for name, open := range appenders {
		for way, size := range map[string]int64{"truncated": 0, "grown": 4} {
			t.Run(name+"/"+way, func(t *testing.T) {
				fs := newEngines(t, 2)
				there := filepath.Join(mounted(t, fs[1]), "log")
				require.NoError(t, os.WriteFile(there, []byte("xxx"), 0o600))
				var armed atomic.Bool
				asked, changed := make(chan struct{}), make(chan struct{})
				here := filepath.Join(mounted(t, afterAttr{fs[0], func() {
					if armed.Swap(false) {
						close(asked)
						<-changed
					}
				}}), "log")
				f, appender := openFile(t, here, os.O_RDWR), open(t, here)
				page := mapPage(t, f)
				mapping := mapFile(t, f, 8)
				page.load()
				require.NoError(t, os.Truncate(there, size))
				var all sync.WaitGroup
				all.Go(func() {
					defer close(changed)
					<-asked
					appendSynced(t, openFile(t, there, os.O_WRONLY), "yyyyyyyy") // at offset 0
					_, err := f.Stat()
					require.NoError(t, err)
					page.copy(mapping[4:5], []byte("N"))
				})
				armed.Store(true)
				appendSynced(t, appender, "new")
				all.Wait()
				require.NoError(t, f.Sync())
				require.Equal(t, "yyyyNyyynew", readFile(t, there))
			})
		}
	}
}

func TestGuardKeepsBytesThatWereFetchedDuringTheAppend(t *testing.T) {
	g := &appendGuard{expected: sized(20000, 1), began: 5}
	all := appendGuards{g}
	all.renewed(0, 4096, 4)
	all.renewed(4096, 4096, 5)
	g.markStale(span{3, 30000})
	all.renewed(12288, 10, 6)
	all.padded(sized(12298, 4086))
	require.Equal(t, spans{{0, 2}, {4096, 8191}, {12288, 12297}}, all.withoutStale(span{0, 19999}))
	require.Empty(t, all.withoutStale(span{8192, 12287}))
	require.True(t, all.outdate(0, 4, ticket{event: 4}))
	require.False(t, all.outdate(0, 3, ticket{event: 4}), "it has no stale bytes")
	require.False(t, all.outdate(0, 4, ticket{event: 5}))
}
