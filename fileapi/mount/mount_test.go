package mount

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestCloseToOpen(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a, b := e.mount(), e.mount()
		for i, size := range []int{1, 5000, machine.MaxInline + 1, 300_000, 9<<20 + 17} {
			f, data := e.create(a, "f", unix.O_TRUNC), noise(uint64(i), size)
			for at := 0; at < size; at += 1 << 17 {
				e.write(f, int64(at), data[at:min(size, at+1<<17)])
			}
			require.Equal(t, data, e.read(f, 0, size+1), "the writer reads what is in memory")
			attr, err := a.Lookup(ctx, &machine.Caller{}, machine.Root, "f")
			require.NoError(t, err)
			require.Equal(t, uint64(size), attr.Size)
			e.done(f)
			require.True(t, bytes.Equal(data, e.content(b, "f")), "%d bytes", size)
		}
	})
}

func TestOldWritesAreCommitted(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a, b := e.mount(), e.mount()
		f := e.create(a, "f", 0)
		e.write(f, 0, []byte("some"))
		require.Empty(t, e.content(b, "f"))
		time.Sleep(2 * maxAge)
		require.Equal(t, "some", string(e.content(b, "f")))
		e.done(f)
	})
}

// What one call appends stays together, and nothing is lost, whoever else appends.
func TestAppendsOfTwoMounts(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		const each = 200
		var wg sync.WaitGroup
		for i := range 4 {
			fs := e.mount()
			wg.Go(func() {
				f := e.create(fs, "log", 0)
				defer e.done(f)
				for k := range each {
					line := fmt.Appendf(nil, "%d %d %s\n", i, k, bytes.Repeat([]byte{'a' + byte(i)}, k*k%9000))
					e.write(f, -1, line)
					if k%17 == 0 {
						require.NoError(t, f.Sync(ctx))
					}
					if k%50 == 0 {
						time.Sleep(time.Second)
					}
				}
			})
		}
		wg.Wait()
		var next [4]int
		for line := range bytes.Lines(e.content(e.mounts[0], "log")) {
			var i, k int
			var rest string
			_, err := fmt.Sscanf(string(line), "%d %d %s\n", &i, &k, &rest)
			if k*k%9000 > 0 {
				require.NoError(t, err)
			}
			require.Equal(t, next[i], k, "the lines of mount %d are in order", i)
			require.Equal(t, string(bytes.Repeat([]byte{'a' + byte(i)}, k*k%9000)), rest)
			next[i]++
		}
		require.Equal(t, [4]int{each, each, each, each}, next)
	})
}

// A reader sees his appends, and what is written behind them.
func TestOwnAppendsAreSeen(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount()
		f := e.create(a, "f", 0)
		e.write(f, 0, []byte("abc"))
		e.write(f, -1, []byte("def"))
		attr, err := a.Attr(ctx, f.n.no)
		require.NoError(t, err)
		require.Equal(t, uint64(6), attr.Size)
		e.write(f, -1, []byte("ghi"))
		e.write(f, 7, []byte("X"))
		require.Equal(t, "abcdefgXi", string(e.read(f, 0, 20)))
		e.done(f)
	})
}

func TestRenameOverAnOpenFile(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a, b := e.mount(), e.mount()
		old := noise(1, 100_000)
		f := e.create(a, "f", 0)
		e.write(f, 0, old)
		e.done(f)
		readers := []*handle{e.create(a, "f", 0), e.create(b, "f", 0)}
		g := e.create(a, "new", 0)
		e.write(g, 0, []byte("new"))
		e.done(g)
		_, err := a.Rename(ctx, &machine.Rename{Dir: machine.Root, Name: "new", ToDir: machine.Root, ToName: "f"})
		require.NoError(t, err)
		time.Sleep(time.Minute)
		for _, r := range readers {
			require.Equal(t, old, e.read(r, 0, len(old)+1))
			e.done(r)
		}
		require.Equal(t, "new", string(e.content(b, "f")))
		time.Sleep(time.Minute)
		require.Zero(t, e.mem.Stats().Referenced, "the old file is gone")
	})
}

// A file without a name stays while anybody has it open, and can be written.
func TestRemovedFilesStayOpen(t *testing.T) {
	for _, mounts := range []int{1, 2} {
		bubble(t, func(t *testing.T, e *env) {
			a := e.mount()
			opener := a
			if mounts == 2 {
				opener = e.mount()
			}
			data := noise(1, 100_000)
			f := e.create(opener, "f", 0)
			e.write(f, 0, data)
			_, err := a.Remove(ctx, &machine.Remove{Dir: machine.Root, Name: "f"})
			require.NoError(t, err)
			time.Sleep(time.Minute)
			e.write(f, 0, []byte("x"))
			data[0] = 'x'
			require.Equal(t, data, e.read(f, 0, len(data)))
			e.done(f)
			time.Sleep(time.Minute)
			require.Zero(t, e.mem.Stats().Referenced)
			_, err = a.Attr(ctx, f.n.no)
			requireFails(t, err, store.KindNotFound, machine.ReasonStale)
		})
	}
}

// Whoever writes to a program takes its set-id bits with the first byte, not with the commit.
func TestWritersTakeSetIDBits(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount()
		made, err := a.Make(ctx, &machine.Make{Dir: machine.Root, Name: "f", Type: machine.TypeFile, Mode: 0o6777})
		require.NoError(t, err)
		for _, w := range []struct {
			uid  uint32
			mode uint16
		}{{0, 0o6777}, {1000, 0o777}} {
			f, err := a.Open(ctx, &machine.Caller{UID: w.uid, GID: w.uid}, made.Ino, unix.O_WRONLY)
			require.NoError(t, err)
			e.write(f, 0, []byte("x"))
			attr, err := a.Attr(ctx, made.Ino)
			require.NoError(t, err)
			require.Equal(t, w.mode, attr.Mode, "of user %d", w.uid)
			e.done(f)
		}
	})
}

// Truncation comes behind what was written before, and attributes that are set stay.
func TestAttributesFollowWrites(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount()
		f := e.create(a, "f", 0)
		e.write(f, 0, noise(1, 10_000))
		attr, err := a.SetAttr(ctx, &machine.SetAttr{Ino: f.n.no, Set: machine.SetSize | machine.SetMtime, Size: 3, Mtime: 42})
		require.NoError(t, err)
		require.Equal(t, uint64(3), attr.Size)
		e.done(f)
		attr, err = a.Attr(ctx, f.n.no)
		require.NoError(t, err)
		require.Equal(t, []any{uint64(3), int64(42)}, []any{attr.Size, attr.Mtime})
	})
}

// Attributes that are set behind written bytes go with them, and are refused without them.
func TestAttributesGoAlong(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var commands atomic.Int32
		a := e.mount(func(f *memstore.Faulty) {
			f.BeforeDo = func(context.Context, []byte, []byte) error { commands.Add(1); return nil }
		})
		f := e.create(a, "f", 0)
		e.write(f, 0, []byte("one "))
		synctest.Wait() // the mount reports on itself when it begins
		before := commands.Load()
		attr, err := a.SetAttr(ctx, &machine.SetAttr{Ino: f.n.no, Set: machine.SetMode | machine.SetMtime, Mode: 0o600, Mtime: 42})
		require.NoError(t, err)
		require.Equal(t, before+1, commands.Load())
		require.Equal(t, []any{uint64(4), uint16(0o600), int64(42)}, []any{attr.Size, attr.Mode, attr.Mtime})
		e.write(f, 4, []byte("two"))
		_, err = a.SetAttr(ctx, &machine.SetAttr{Caller: machine.Caller{UID: 5}, Ino: f.n.no, Set: machine.SetMode})
		requireFails(t, err, store.KindDenied, machine.ReasonOwner)
		e.done(f)
		require.Equal(t, "one two", string(e.content(a, "f")))
	})
}

// The time of a change does not move when the change is committed.
func TestMtimeStays(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount()
		f := e.create(a, "f", 0)
		time.Sleep(time.Second)
		e.write(f, 0, []byte("x"))
		before, err := a.Attr(ctx, f.n.no)
		require.NoError(t, err)
		require.Greater(t, before.Mtime, before.Btime)
		time.Sleep(time.Second)
		e.done(f)
		after, err := a.Attr(ctx, f.n.no)
		require.NoError(t, err)
		require.Equal(t, before.Mtime, after.Mtime)
	})
}

func TestPermissionsOfOpen(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount()
		x := asked("f")
		x.Caller, x.Mode = machine.Caller{UID: 5, GID: 5}, 0o444
		m, f, err := a.Create(ctx, x, unix.O_WRONLY)
		require.NoError(t, err, "its maker may write")
		e.write(f, 0, []byte("x"))
		e.done(f)
		_, err = a.Open(ctx, &machine.Caller{UID: 5, GID: 5}, m.Ino, unix.O_WRONLY)
		requireFails(t, err, store.KindDenied, machine.ReasonAccess)
		g, err := a.Open(ctx, &machine.Caller{UID: 6, GID: 6}, m.Ino, unix.O_RDONLY)
		require.NoError(t, err)
		e.done(g)
	})
}

func TestSpaceOfFiles(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount()
		data := noise(1, 300_000)
		f, g := e.create(a, "f", 0), e.create(a, "g", 0)
		e.write(f, 0, data)
		n, err := f.Copy(ctx, g, 100, 50, 1<<20)
		require.NoError(t, err)
		require.Equal(t, int64(len(data)-100), n)
		require.Equal(t, data[100:], e.read(g, 50, len(data)))

		require.NoError(t, f.Allocate(ctx, 4096, 8192, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE))
		clear(data[4096 : 4096+8192])
		require.Equal(t, data, e.read(f, 0, len(data)+1))
		at, err := f.Seek(ctx, 0, unix.SEEK_HOLE)
		require.NoError(t, err)
		require.Equal(t, int64(4096), at)
		at, err = f.Seek(ctx, at, unix.SEEK_DATA)
		require.NoError(t, err)
		require.Equal(t, int64(4096+8192), at)

		require.NoError(t, f.Allocate(ctx, 4096, 8192, unix.FALLOC_FL_COLLAPSE_RANGE))
		require.Equal(t, append(data[:4096:4096], data[4096+8192:]...), e.read(f, 0, len(data)))
		require.NoError(t, f.Allocate(ctx, 0, 1<<20, 0))
		attr, err := a.Attr(ctx, f.n.no)
		require.NoError(t, err)
		require.Equal(t, uint64(1<<20), attr.Size)
		e.done(f)
		e.done(g)
	})
}

// Many small writes all over a file do not leave it in pieces.
func TestRaggedChunksAreCompacted(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a := e.mount()
		data := noise(1, 1<<20)
		f := e.create(a, "f", 0)
		e.write(f, 0, data)
		require.NoError(t, f.Sync(ctx))
		for i := range 400 {
			at := i * 7919 % (len(data) - 10)
			copy(data[at:], "scattered")
			e.write(f, int64(at), []byte("scattered"))
		}
		require.NoError(t, f.Sync(ctx))
		time.Sleep(time.Second)
		m, err := a.rows.Map(ctx, f.n.no, 0, 1<<20)
		require.NoError(t, err)
		require.Less(t, len(m.Chunks[0].Extents), machine.FewExtents)
		require.True(t, bytes.Equal(data, e.read(f, 0, len(data))))
		e.done(f)
	})
}
