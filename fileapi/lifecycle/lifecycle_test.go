package lifecycle

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

var ctx = context.Background()

// classes notes in which class each blob was stored.
type classed struct {
	store.Store
	of map[store.BlobID]store.Class
}

func (s *classed) Put(ctx context.Context, o store.Owner, c store.Class, b []byte) (store.Placed, error) {
	p, err := s.Store.Put(ctx, o, c, b)
	s.of[p.Blob] = c
	return p, err
}

// world is a filesystem with rules, in a cluster whose clock moves with each look at it.
type world struct {
	t    require.TestingT
	st   *classed
	mem  *memstore.Store
	keys *kms.Service
	fs   *catalog.Filesystem
	catalog.Contents
	who  machine.Caller
	now  time.Time
	data map[machine.Ino][]byte
}

func newWorld(t require.TestingT, key string) *world {
	w := &world{t: t, mem: memstore.New(fsm.New()), now: time.Now().Add(-1000 * catalog.Day), data: map[machine.Ino][]byte{}}
	w.mem.SetClock(func() time.Time {
		w.now = w.now.Add(time.Millisecond)
		return w.now
	})
	w.st, w.keys = &classed{w.mem, map[store.BlobID]store.Class{}}, kms.New(w.mem, [32]byte{1})
	files, s, err := catalog.New(w.st, slog.New(slog.DiscardHandler)), &catalog.Settings{}, error(nil)
	if key != "" {
		s.Encryption, err = catalog.NewEncryption(ctx, w.keys, "", "home", key)
		require.NoError(t, err)
	}
	w.fs, _, err = files.Create(ctx, "home", "alice", s)
	require.NoError(t, err)
	require.NoError(t, files.SetLifecycle(ctx, w.fs, machine.Rules{IA: 7, Back: true}))
	w.Contents, err = files.Open(ctx, w.fs, w.st, w.keys)
	require.NoError(t, err)
	o, err := w.Rows.OpenSession(ctx, &machine.OpenSession{Host: "web1", Lease: machine.MaxLease})
	require.NoError(t, err)
	w.who.Session = o.Session
	return w
}

// worker returns that of a process that dies after so many calls.
func (w *world) worker(calls int) *Worker {
	call := func() error {
		if calls--; calls < 0 {
			return store.Errorf(store.KindUnavailable, "call", "the process died")
		}
		return nil
	}
	st := &memstore.Faulty{
		Store:     w.st,
		BeforeDo:  func(context.Context, []byte, []byte) error { return call() },
		AfterDo:   func(context.Context, []byte, []byte) error { return call() },
		BeforePut: func(context.Context, store.Owner, []byte) error { return call() },
		BeforeGet: func(context.Context, store.Ref, int, int) error { return call() },
	}
	r := New(catalog.New(st, slog.New(slog.DiscardHandler)), st, w.keys)
	r.rest = func(context.Context, time.Duration) error { return nil }
	return r
}

// write puts bytes into a file, which is made if it is not there.
func (w *world) write(n machine.Ino, off, size int) machine.Ino {
	if n == 0 {
		m, err := w.Rows.Make(ctx, &machine.Make{Caller: w.who, Dir: machine.Root, Name: fmt.Sprint(len(w.data)), Type: machine.TypeFile})
		require.NoError(w.t, err)
		n = m.Ino
	}
	b := bytes.Repeat([]byte{byte(len(w.st.of) + 1)}, size)
	x := &machine.Write{Caller: w.who, Ino: n}
	if size <= machine.MaxInline/2 {
		x.Slices = []machine.Slice{{Off: uint64(off), Len: uint32(size), Data: w.Data.SealSmall(b)}}
	} else {
		p, err := w.Data.Put(ctx, w.Rows.Owner(n), store.ClassStandard, b)
		require.NoError(w.t, err)
		x.Blobs, x.Slices = []store.Placed{p}, []machine.Slice{{Off: uint64(off), Len: uint32(size)}}
	}
	_, err := w.Rows.Write(ctx, x)
	require.NoError(w.t, err)
	now := make([]byte, max(len(w.data[n]), off+size))
	copy(now, w.data[n])
	copy(now[off:], b)
	w.data[n] = now
	return n
}

// check reads every file, and returns the classes in which its blobs are.
func (w *world) check() map[machine.Ino]map[store.Class]bool {
	out := map[machine.Ino]map[store.Class]bool{}
	for n, want := range w.data {
		out[n] = map[store.Class]bool{}
		m, err := w.Rows.Map(ctx, n, 0, machine.MaxSize)
		require.NoError(w.t, err)
		got := make([]byte, len(want))
		for _, k := range m.Chunks {
			for i, e := range k.Extents {
				if e.Blob.Len == 0 {
					require.NoError(w.t, w.Data.OpenSmall(got[e.Off:][:e.Len], e.Data, int(e.At)))
					continue
				}
				out[n][w.st.of[e.Blob.Blob]] = true
				require.NoError(w.t, w.Read(ctx, k.Extents[i:i+1], got[e.Off:][:e.Len]))
			}
		}
		require.True(w.t, bytes.Equal(want, got), "%v", n)
	}
	return out
}

// TestFilesStayWhole has workers die at any point while files move, are written to and used. Their
// bytes are always right, and in the end where the rules want them.
func TestFilesStayWhole(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t, rapid.SampledFrom([]string{"", kms.EFS}).Draw(t, "key"))
		var files []machine.Ino
		for range 3 {
			files = append(files, w.write(0, 0, machine.TierLeast))
		}
		for range rapid.IntRange(1, 10).Draw(t, "steps") {
			n := rapid.SampledFrom(files).Draw(t, "file")
			switch rapid.IntRange(0, 3).Draw(t, "what") {
			case 0:
				off := rapid.SampledFrom([]int{0, 5000, machine.TierLeast, machine.ChunkSize - 100}).Draw(t, "off")
				w.write(n, off, rapid.SampledFrom([]int{10, 9000, 200_000}).Draw(t, "size"))
			case 1:
				_, err := w.Rows.Used(ctx, &machine.Used{Inos: []machine.Ino{n}})
				require.NoError(t, err)
			case 2:
				w.now = w.now.Add(time.Duration(rapid.IntRange(1, 10).Draw(t, "days")) * catalog.Day)
			}
			_ = w.worker(rapid.IntRange(0, 30).Draw(t, "calls")).Pass(ctx, w.fs, newToken())
			w.check()
			w.now = w.now.Add(time.Minute) // the turn of whoever died is over
		}
		pass := func() {
			w.now = w.now.Add(catalog.Day)
			require.NoError(t, w.worker(1000).Pass(ctx, w.fs, newToken())) // what another one has begun
			w.now = w.now.Add(catalog.Day)
			require.NoError(t, w.worker(1000).Pass(ctx, w.fs, newToken()))
		}
		w.now = w.now.Add(10 * catalog.Day)
		pass()
		for n, in := range w.check() {
			require.Equal(t, map[store.Class]bool{store.ClassEconomy: true}, in, "%v", n)
		}
		_, err := w.Rows.Used(ctx, &machine.Used{Inos: files[:1]})
		require.NoError(t, err)
		pass()
		in := w.check()
		require.Equal(t, map[store.Class]bool{store.ClassStandard: true}, in[files[0]])
		require.Equal(t, map[store.Class]bool{store.ClassEconomy: true}, in[files[1]])
		w.now = w.now.Add(catalog.Day)
		_, err = w.mem.Collect()
		require.NoError(t, err)
		w.check()
		require.NoError(t, w.mem.Audit())
	})
}

// newToken returns the token of a run in another process.
func newToken() schedule.Token { return schedule.Token(rand.Uint64() | 1) }
