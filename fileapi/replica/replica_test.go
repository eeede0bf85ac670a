package replica

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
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

// dying is the store of a process that dies after so many calls.
type dying struct {
	store.Store
	left int
}

func (d *dying) call() error {
	if d.left--; d.left < 0 {
		return store.Errorf(store.KindUnavailable, "call", "the process died")
	}
	return nil
}

func (d *dying) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	if err := d.call(); err != nil {
		return nil, err
	}
	return d.Store.Do(ctx, ns, key, cmd, placed...)
}

func (d *dying) Ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	if err := d.call(); err != nil {
		return nil, err
	}
	return d.Store.Ask(ctx, ns, key, query)
}

func (d *dying) UpdateName(ctx context.Context, n store.Name) (store.Name, error) {
	if err := d.call(); err != nil {
		return store.Name{}, err
	}
	return d.Store.UpdateName(ctx, n)
}

// world is a cluster with a filesystem that somebody uses. Its clock moves with each look at it
// and is a day late, so that it is always time for a round.
type world struct {
	t     require.TestingT
	st    *memstore.Store
	keys  *kms.Service
	key   string // of encrypted filesystems; empty: none is
	files *catalog.Catalog
	home  *catalog.Filesystem
	catalog.Contents
	who  machine.Caller
	now  time.Time
	made int
}

func newWorld(t require.TestingT, key string) *world {
	w := &world{t: t, st: memstore.New(fsm.New()), key: key, now: time.Now().Add(-24 * time.Hour)}
	w.st.SetClock(func() time.Time {
		w.now = w.now.Add(time.Millisecond)
		return w.now
	})
	w.files, w.keys = catalog.New(w.st, slog.New(slog.DiscardHandler)), kms.New(w.st, [32]byte{1})
	w.home = w.make("home")
	w.Contents = w.of(w.home)
	w.who = w.session(w.Rows)
	return w
}

func (w *world) make(name string) *catalog.Filesystem {
	s, err := &catalog.Settings{}, error(nil)
	if w.key != "" {
		s.Encryption, err = catalog.NewEncryption(ctx, w.keys, "", name, w.key)
		require.NoError(w.t, err)
	}
	f, _, err := w.files.Create(ctx, name, "alice", s)
	require.NoError(w.t, err)
	return f
}

func (w *world) of(f *catalog.Filesystem) catalog.Contents {
	s, err := w.files.Open(ctx, f, w.st, w.keys)
	require.NoError(w.t, err)
	return s
}

func (w *world) session(rows *machine.Client) machine.Caller {
	s, err := rows.OpenSession(ctx, &machine.OpenSession{Host: "web1", Lease: machine.MaxLease})
	require.NoError(w.t, err)
	return machine.Caller{Session: s.Session}
}

// process returns the worker of a process that dies after so many calls.
func (w *world) process(calls int) *Replicator {
	st := &dying{w.st, calls}
	r := New(catalog.New(st, slog.New(slog.DiscardHandler)), st, w.keys)
	r.rest = func(context.Context, time.Duration) error { return nil }
	return r
}

func (w *world) tree(f *catalog.Filesystem) map[string]string {
	return tree(w.t, w.of(f))
}

// names returns the directories and the files that have names.
func (w *world) names() (dirs, files []machine.Attr, in map[machine.Ino][]machine.Entry) {
	in = map[machine.Ino][]machine.Entry{}
	root, err := w.Rows.Attr(ctx, machine.Root)
	require.NoError(w.t, err)
	dirs = append(dirs, *root)
	for i := 0; i < len(dirs); i++ {
		l, err := w.Rows.Entries(ctx, dirs[i].Ino, 0, machine.MaxPage, true)
		require.NoError(w.t, err)
		in[dirs[i].Ino] = l.List
		for _, e := range l.List {
			if e.Type == machine.TypeDir {
				dirs = append(dirs, *e.Attr)
			} else if e.Type == machine.TypeFile {
				files = append(files, *e.Attr)
			}
		}
	}
	return dirs, files, in
}

// change does something with the original.
func (w *world) change(t *rapid.T) {
	dirs, files, in := w.names()
	dir := rapid.SampledFrom(dirs).Draw(t, "dir").Ino
	w.made++
	name := fmt.Sprint("n", w.made)
	var err error
	what := rapid.IntRange(0, 9).Draw(t, "what")
	switch {
	case what < 3 || len(files) == 0:
		types := []machine.Type{machine.TypeFile, machine.TypeFile, machine.TypeDir, machine.TypeSymlink, machine.TypeFIFO, machine.TypeSocket, machine.TypeChar}
		_, err = w.Rows.Make(ctx, &machine.Make{
			Caller: w.who, Dir: dir, Name: name, Type: rapid.SampledFrom(types).Draw(t, "type"), Mode: 0o4751, Target: "to", Device: 5,
		})
	case what < 6:
		n := rapid.SampledFrom(files).Draw(t, "file").Ino
		x := &machine.Write{Caller: w.who, Ino: n}
		off, data := rapid.SampledFrom([]uint64{0, 3, 5000, machine.ChunkSize - 2}).Draw(t, "off"), []byte(name)
		if rapid.Bool().Draw(t, "blob") {
			p, perr := w.Data.Put(ctx, w.Rows.Owner(n), store.ClassStandard, data)
			require.NoError(t, perr)
			x.Blobs, x.Slices = []store.Placed{p}, []machine.Slice{{Off: off, Len: uint32(len(data))}}
		} else {
			x.Slices = []machine.Slice{{Off: off, Len: uint32(len(data)), Data: w.Data.SealSmall(data)}}
		}
		_, err = w.Rows.Write(ctx, x)
	case what == 6:
		n := rapid.SampledFrom(files).Draw(t, "file").Ino
		_, err = w.Rows.SetXattr(ctx, &machine.SetXattr{Caller: w.who, Ino: n, Name: "user." + name[:2], Value: []byte(name)})
		if err == nil {
			_, err = w.Rows.SetAttr(ctx, &machine.SetAttr{Caller: w.who, Ino: n, Set: machine.SetUID | machine.SetMtime, UID: uint32(w.made), Mtime: 77})
		}
	case what == 7:
		_, err = w.Rows.Link(ctx, &machine.Link{Caller: w.who, Ino: rapid.SampledFrom(files).Draw(t, "file").Ino, Dir: dir, Name: name})
	case len(in[dir]) > 0 && what == 8:
		to := rapid.SampledFrom(dirs).Draw(t, "to").Ino
		_, err = w.Rows.Rename(ctx, &machine.Rename{Caller: w.who, Dir: dir, Name: in[dir][0].Name, ToDir: to, ToName: name})
		if store.ReasonOf(err) == machine.ReasonLoop {
			err = nil
		}
	case len(in[dir]) > 0:
		e := in[dir][0]
		_, err = w.Rows.Remove(ctx, &machine.Remove{Caller: w.who, Dir: dir, Name: e.Name, Directory: e.Type == machine.TypeDir})
		if store.ReasonOf(err) == machine.ReasonNotEmpty {
			err = nil
		}
	}
	require.NoError(t, err)
}

// TestManyFilesystems has more filesystems than are copied at once: a single look at them is
// enough for all.
func TestManyFilesystems(t *testing.T) {
	w := newWorld(t, "")
	w.st.SetClock(time.Now)
	var copies []*catalog.Filesystem
	for i := range 20 {
		to, err := w.files.Replicate(ctx, w.keys, w.make(fmt.Sprint("fs", i)), fmt.Sprint("copy", i))
		require.NoError(t, err)
		copies = append(copies, to)
	}
	r, looks := New(w.files, w.st, w.keys), 0
	r.rest = func(ctx context.Context, _ time.Duration) error {
		if looks++; looks > 1 {
			<-ctx.Done()
		}
		return ctx.Err()
	}
	running, end := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		r.Run(running)
	}()
	for _, to := range copies {
		require.Eventually(t, func() bool {
			now, err := w.files.Rows(to).Replica(ctx)
			return err == nil && now.Copied > 0
		}, 10*time.Second, time.Millisecond, to.Name)
	}
	end()
	<-done
}

// TestWorkersDie has processes die in the middle of copying and of ending it. All the while the
// replica is what the original was at the recovery point; in the end it can be written to.
func TestWorkersDie(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		w := newWorld(t, rapid.SampledFrom([]string{"", kms.EFS}).Draw(t, "key"))
		var replica *catalog.Filesystem
		for err := ctx.Err(); replica == nil || err != nil; { // who begins may die too, and does it again
			replica, err = w.process(rapid.IntRange(0, 20).Draw(t, "beginning")).files.Replicate(ctx, w.keys, w.home, "copy")
		}
		was := map[store.Time]map[string]string{store.TimeOf(w.now): w.tree(w.home)} // what the original was until then
		compare := func() {
			at, err := w.files.Rows(replica).Replica(ctx)
			require.NoError(t, err)
			if at.Of == 0 || at.Copied == 0 {
				return
			}
			times := make([]store.Time, 0, len(was))
			for when := range was {
				times = append(times, when)
			}
			slices.Sort(times)
			i, _ := slices.BinarySearch(times, at.Taken)
			require.Less(t, i, len(times))
			require.Equal(t, was[times[i]], w.tree(replica))
		}
		for range rapid.IntRange(1, 12).Draw(t, "steps") {
			for range rapid.IntRange(0, 6).Draw(t, "changes") {
				w.change(t)
			}
			now := w.tree(w.home)
			_ = w.process(rapid.IntRange(0, 30).Draw(t, "calls")).Copy(ctx, "home", newToken())
			was[store.TimeOf(w.now)] = now
			w.now = w.now.Add(2 * time.Minute) // the turn of whoever died is over
			compare()
		}
		require.NoError(t, w.process(1000).Copy(ctx, "home", newToken()))
		require.NoError(t, w.process(1000).Copy(ctx, "home", newToken()))
		last := w.tree(w.home)
		require.Equal(t, last, w.tree(replica))

		w.change(t)
		_ = w.process(rapid.IntRange(0, 12).Draw(t, "calls")).Copy(ctx, "home", newToken())
		before := w.tree(replica)
		for range 3 {
			_ = w.process(rapid.IntRange(0, 12).Draw(t, "ending")).files.EndReplication(ctx, w.home)
			require.Equal(t, before, w.tree(replica))
		}
		s, err := w.home.Settings()
		require.NoError(t, err)
		switch {
		case s.Replication == nil:
		case s.Replication.Ending: // workers go on with it
			require.NoError(t, w.process(1000).Copy(ctx, "home", newToken()))
		default:
			require.NoError(t, w.files.EndReplication(ctx, replica))
		}
		require.Equal(t, before, w.tree(replica))
		rows := w.files.Rows(replica)
		_, err = rows.Make(ctx, &machine.Make{Caller: w.session(rows), Dir: machine.Root, Name: "new", Type: machine.TypeFile})
		require.NoError(t, err)

		// Nothing that the copy has goes with the original.
		before = w.tree(replica)
		home, err := w.files.Find(ctx, "home")
		require.NoError(t, err)
		require.NoError(t, w.files.Delete(ctx, home, true))
		require.NoError(t, w.files.Tidy(ctx))
		w.now = w.now.Add(time.Hour)
		_, err = w.st.Collect()
		require.NoError(t, err)
		require.Equal(t, before, w.tree(replica))
	})
}

// newToken returns the token of a run in another process.
func newToken() schedule.Token { return schedule.Token(rand.Uint64() | 1) }
