package mount

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

var ctx = context.Background()

// arenaStore has the buffers of the engine, which notice who forgets or reuses one.
type arenaStore struct{ memstore.Faulty }

func (s *arenaStore) Buffer(n int) []byte { return arena.Get(n + n/2)[:n] }
func (s *arenaStore) FreeBuffer(b []byte) { arena.Put(b) }

// env is a filesystem that everybody may write to, and its mounts.
type env struct {
	t      require.TestingT
	mem    *memstore.Store
	ns     store.NS
	key    *xgcm.Key // nil: the filesystem is not encrypted
	strict bool      // of the next mounts
	behind bool      // they write behind
	mounts []*FS
}

// tester is what testing.T and rapid.T share.
type tester interface {
	require.TestingT
	arena.TB
}

func newEnv(t tester) *env {
	arena.CheckLeaks(t)
	e := &env{t: t, mem: memstore.New(fsm.New()), ns: store.MakeNS(store.KindFile, 7)}
	e.mem.SetClock(func() time.Time { return time.Now().AddDate(26, 0, 0) }) // no blob is from before 2020
	_, err := machine.NewClient(e.mem, e.ns).Format(ctx, &machine.Format{Mode: 0o777})
	require.NoError(t, err)
	return e
}

// bubble runs a test in its own time.
func bubble(t *testing.T, f func(t *testing.T, e *env)) {
	synctest.Test(t, func(t *testing.T) {
		e := newEnv(t)
		defer e.close()
		f(t, e)
	})
}

// mount mounts the filesystem; faults may break the calls of its store.
func (e *env) mount(faults ...func(*memstore.Faulty)) *FS {
	s := &arenaStore{memstore.Faulty{Store: e.mem}}
	for _, f := range faults {
		f(&s.Faulty)
	}
	fs, err := Open(ctx, Config{Store: s, FS: e.ns, Key: e.key, Strict: e.strict, WriteBehind: e.behind, Host: "host", Version: "1.0", Logger: slog.New(slog.DiscardHandler), Memory: 24 << 20, Ahead: 8 << 20})
	require.NoError(e.t, err)
	e.mounts = append(e.mounts, fs)
	return fs
}

func (e *env) close() {
	for _, fs := range e.mounts {
		require.NoError(e.t, fs.Close(ctx))
	}
	require.NoError(e.t, e.mem.Audit())
}

// forget leaves a mount to the test, which closes it.
func (e *env) forget(fs *FS) {
	for i := range e.mounts {
		if e.mounts[i] == fs {
			e.mounts = append(e.mounts[:i], e.mounts[i+1:]...)
			return
		}
	}
}

// asked is a file in the root as open(2) asks for it.
func asked(name string) *machine.Make {
	return &machine.Make{Dir: machine.Root, Name: name, Type: machine.TypeFile, Mode: 0o666}
}

// create opens a file in the root, which it makes if it is not there.
func (e *env) create(fs *FS, name string, flags uint32) *handle {
	_, f, err := fs.Create(ctx, asked(name), unix.O_RDWR|flags)
	require.NoError(e.t, err)
	return f.(*handle)
}

func (e *env) write(f File, off int64, p []byte) {
	n, err := f.Write(ctx, p, off)
	require.NoError(e.t, err)
	require.Equal(e.t, len(p), n)
}

// read returns up to n bytes.
func (e *env) read(f File, off int64, n int) []byte {
	p := make([]byte, n)
	for i := range p {
		p[i] = 0xa5
	}
	n, err := f.Read(ctx, p, off)
	require.NoError(e.t, err)
	return p[:n]
}

func (e *env) done(f File) {
	require.NoError(e.t, f.Flush(ctx, 1))
	require.NoError(e.t, f.Close())
}

// content reads a whole file through another open.
func (e *env) content(fs *FS, name string) []byte {
	f := e.create(fs, name, 0)
	defer e.done(f)
	a, err := fs.Attr(ctx, f.n.no)
	require.NoError(e.t, err)
	return e.read(f, 0, int(a.Size)+10)
}

// noise returns bytes that a seed decides.
func noise(seed uint64, n int) []byte {
	r := rand.New(rand.NewPCG(seed, 1))
	p := make([]byte, n)
	for i := range p {
		p[i] = byte(r.Uint32())
	}
	return p
}

func requireFails(t require.TestingT, err error, kind store.ErrKind, reason string) {
	require.Error(t, err)
	require.Equal(t, reason, store.ReasonOf(err), "%v", err)
	require.Equal(t, kind, store.KindOf(err), "%v", err)
}
