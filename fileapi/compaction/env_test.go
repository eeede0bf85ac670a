package compaction

import (
	"bytes"
	"context"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

const (
	kib = 1 << 10
	mib = 1 << 20
	// restTime is how long after the last change the bound must hold.
	restTime = 15 * time.Second
)

var (
	ctx     = context.Background()
	discard = slog.New(slog.DiscardHandler)
)

// engine is a store in memory that remembers the class and size of each blob.
type engine struct {
	*memstore.Store
	mu    sync.Mutex
	class map[store.Ref]store.Class
}

func (s *engine) Put(ctx context.Context, o store.Owner, c store.Class, b []byte) (store.Placed, error) {
	p, err := s.Store.Put(ctx, o, c, b)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.class[p.Ref] = c
	return p, err
}

// Get does not checksum the whole blob for each range, which would make the tests slow.
func (s *engine) Get(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	return s.Store.Get(ctx, ref.Unsummed(), off, n)
}

// process is a server's view of the engine, with faults and counters.
type process struct {
	memstore.Faulty
	engine           *engine
	asks, does, puts atomic.Int64
}

func (p *process) InClass(ref store.Ref, class store.Class) bool {
	p.engine.mu.Lock()
	defer p.engine.mu.Unlock()
	return p.engine.class[ref] == class
}

func (p *process) Ask(ctx context.Context, ns store.NS, key, q []byte) ([]byte, error) {
	p.asks.Add(1)
	return p.Faulty.Ask(ctx, ns, key, q)
}

func (p *process) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	p.does.Add(1)
	return p.Faulty.Do(ctx, ns, key, cmd, placed...)
}

func (p *process) Put(ctx context.Context, o store.Owner, c store.Class, b []byte) (store.Placed, error) {
	p.puts.Add(1)
	return p.Faulty.Put(ctx, o, c, b)
}

// env is a filesystem with a session, and the expected contents of its files.
type env struct {
	t *testing.T
	catalog.Contents
	engine *engine
	files  *catalog.Catalog
	keys   *kms.Service
	fs     *catalog.Filesystem
	who    machine.Caller
	class  store.Class // of new blobs
	rand   *rand.Rand
	noise  *rand.ChaCha8
	want   map[machine.Ino][]byte
}

// kind is how the filesystem is made.
type kind string

const (
	plain     kind = "plain"
	encrypted kind = "encrypted"
	unindexed kind = "unindexed" // as by a version without compaction
)

// simulate runs a test in simulated time.
func simulate(t *testing.T, k kind, f func(*testing.T, *env)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(26 * 365 * 24 * time.Hour) // blob ids begin in 2020
		e := &env{
			t: t, engine: &engine{Store: memstore.New(fsm.New()), class: map[store.Ref]store.Class{}},
			rand: rand.New(rand.NewPCG(1, 2)), noise: rand.NewChaCha8([32]byte{}), want: map[machine.Ino][]byte{},
		}
		e.files, e.keys = catalog.New(e.engine, discard), kms.New(e.engine, [32]byte{1})
		e.create(k)
		o, err := e.Rows.OpenSession(ctx, &machine.OpenSession{Host: "web1", Lease: machine.MaxLease})
		require.NoError(t, err)
		e.who.Session = o.Session
		f(t, e)
	})
}

func (e *env) create(k kind) {
	var err error
	s := &catalog.Settings{}
	if k == encrypted {
		s.Encryption, err = catalog.NewEncryption(ctx, e.keys, "", "home", kms.EFS)
		require.NoError(e.t, err)
	}
	if k == unindexed {
		_, err = e.engine.CreateName(ctx, store.Name{Kind: store.NameFilesystem, Name: "home", Owner: "alice"})
		require.NoError(e.t, err)
		e.fs, err = e.files.Find(ctx, "home")
		require.NoError(e.t, err)
		_, err = e.files.Rows(e.fs).Format(ctx, &machine.Format{Mode: 0o755})
	} else {
		e.fs, _, err = e.files.Create(ctx, "home", "alice", s)
	}
	require.NoError(e.t, err)
	e.Contents, err = e.files.Open(ctx, e.fs, e.engine, e.keys)
	require.NoError(e.t, err)
}

// start runs a worker until the test ends.
func (e *env) start(faults ...func(*memstore.Faulty)) *process {
	p := &process{Faulty: memstore.Faulty{Store: e.engine}, engine: e.engine}
	for _, f := range faults {
		f(&p.Faulty)
	}
	var running sync.WaitGroup
	running.Go(func() { New(catalog.New(p, discard), p, e.keys).Run(e.t.Context()) })
	e.t.Cleanup(running.Wait)
	return p
}

func (e *env) random(size int) []byte {
	b := make([]byte, size)
	_, _ = e.noise.Read(b) // never fails
	return b
}

func (e *env) put(home machine.Ino, b []byte) store.Placed {
	p, err := e.Data.Put(ctx, e.Rows.Owner(home), e.class, b)
	require.NoError(e.t, err)
	return p
}

// file makes a file of random bytes, in a blob for each chunk.
func (e *env) file(name string, size int) machine.Ino {
	m, err := e.Rows.Make(ctx, &machine.Make{Caller: e.who, Dir: machine.Root, Name: name, Type: machine.TypeFile})
	require.NoError(e.t, err)
	for off := 0; off < size; off += machine.ChunkSize {
		e.write(m.Ino, min(size-off, machine.ChunkSize), off)
	}
	return m.Ino
}

// write writes size random bytes at each offset, all in one blob, as a mount packs them.
func (e *env) write(n machine.Ino, size int, offs ...int) {
	b := e.random(size * len(offs))
	x := &machine.Write{Caller: e.who, Ino: n, Blobs: []store.Placed{e.put(n, b)}}
	for i, off := range offs {
		x.Slices = append(x.Slices, machine.Slice{Off: uint64(off), Len: uint32(size), At: uint32(i * size)})
		e.expect(n, off, b[i*size:][:size])
	}
	_, err := e.Rows.Write(ctx, x)
	require.NoError(e.t, err)
}

func (e *env) expect(n machine.Ino, off int, b []byte) {
	e.want[n] = append(e.want[n], make([]byte, max(0, off+len(b)-len(e.want[n])))...)
	copy(e.want[n][off:], b)
}

// overwrite writes blocks at random places of a file, perBlob at a time.
func (e *env) overwrite(n machine.Ino, block, perBlob, blobs int) {
	for range blobs {
		offs := make([]int, perBlob)
		for i := range offs {
			offs[i] = e.rand.IntN(len(e.want[n])/block) * block
		}
		e.write(n, block, offs...)
	}
}

func (e *env) truncate(n machine.Ino, size int) {
	_, err := e.Rows.SetAttr(ctx, &machine.SetAttr{Caller: e.who, Ino: n, Set: machine.SetSize, Size: uint64(size)})
	require.NoError(e.t, err)
	e.want[n] = e.want[n][:size]
}

func (e *env) punch(n machine.Ino, off, size int) {
	_, err := e.Rows.Punch(ctx, &machine.Punch{Caller: e.who, Ino: n, Off: uint64(off), Len: uint64(size)})
	require.NoError(e.t, err)
	clear(e.want[n][off:][:size])
}

func (e *env) clone(from machine.Ino, off int, to machine.Ino, toOff, size int) {
	_, err := e.Rows.Copy(ctx, &machine.Copy{Caller: e.who, From: from, FromOff: uint64(off), To: to, ToOff: uint64(toOff), Len: uint64(size)})
	require.NoError(e.t, err)
	e.expect(to, toOff, e.want[from][off:][:size])
}

func (e *env) remove(name string) {
	a, err := e.Rows.Lookup(ctx, &e.who, machine.Root, name)
	require.NoError(e.t, err)
	_, err = e.Rows.Remove(ctx, &machine.Remove{Caller: e.who, Dir: machine.Root, Name: name})
	require.NoError(e.t, err)
	delete(e.want, a.Ino)
}

// snapshot takes a snapshot and expects a file in it to stay as it is. It returns its inode there.
func (e *env) snapshot(name, file string) machine.Ino {
	_, err := e.Rows.TakeSnapshot(ctx, &machine.TakeSnapshot{Name: name})
	require.NoError(e.t, err)
	lookup := func(dir machine.Ino, name string) machine.Ino {
		a, err := e.Rows.Lookup(ctx, &e.who, dir, name)
		require.NoError(e.t, err)
		return a.Ino
	}
	past := lookup(lookup(machine.SnapshotsOf(machine.Root), name), file)
	e.want[past] = bytes.Clone(e.want[lookup(machine.Root, file)])
	return past
}

func (e *env) extents(n machine.Ino) (all []machine.Extent) {
	m, err := e.Rows.Map(ctx, n, 0, machine.MaxSize)
	require.NoError(e.t, err)
	for _, k := range m.Chunks {
		all = append(all, k.Extents...)
	}
	return all
}

// kept returns the bytes of all blobs that are not in the delete queue, orphans included.
func (e *env) kept() int {
	size := int(e.engine.Stats().Bytes)
	for _, dead := range e.engine.GC() {
		size -= int(dead.Len)
	}
	return size
}

// check runs the delete queue, and then reads every file.
func (e *env) check() {
	time.Sleep(16 * time.Minute)
	_, err := e.engine.Collect()
	require.NoError(e.t, err)
	for n, want := range e.want {
		got, all := make([]byte, len(want)), e.extents(n)
		for i, x := range all {
			require.NoError(e.t, e.Read(ctx, all[i:i+1], got[x.Off:][:x.Len]))
		}
		require.True(e.t, bytes.Equal(want, got), "the contents of %v", n)
	}
	require.NoError(e.t, e.engine.Audit())
	require.Zero(e.t, e.engine.Stats().Buffers)
}

func (e *env) requireBound(live int) {
	require.GreaterOrEqual(e.t, e.kept(), live)
	require.LessOrEqual(e.t, e.kept(), live*13/10, "for %d live bytes", live)
}

// attrs returns all that users can see of the files besides their bytes.
func (e *env) attrs() map[machine.Ino]any {
	space, err := e.Rows.Space(ctx, machine.Root)
	require.NoError(e.t, err)
	all := map[machine.Ino]any{machine.Root: space}
	for n := range e.want {
		all[n], err = e.Rows.Attr(ctx, n)
		require.NoError(e.t, err)
	}
	return all
}
