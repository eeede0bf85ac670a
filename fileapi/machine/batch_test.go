package machine

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// behind is what a mount does with a directory that is lent to it, and tells the machine of later.
type behind struct {
	*env
	s     SessionID
	dir   Attr
	next  Ino
	parts []Part
	at    int64
}

func (e *env) behind(dir Ino, next Ino) *behind {
	require.NoError(e.t, e.lease(e.first, dir, true))
	a, err := e.c.In(func() SessionID { return e.first }).Attr(ctx, dir)
	require.NoError(e.t, err)
	return &behind{env: e, s: e.first, dir: *a, next: next, at: e.now.UnixNano() - 5_000_000}
}

func (l *behind) add(ino Ino, x Late) {
	l.at++
	l.parts = append(l.parts, Part{l.at, ino, x})
}

func (l *behind) file(name string) *Attr {
	x := &Make{Caller: Caller{UID: 5, GID: 6}, Dir: l.dir.Ino, Name: name, Type: TypeFile, Mode: 0o666, Umask: 0o022}
	a := x.Expect(&l.dir, l.next, l.at+1)
	require.NotNil(l.t, a)
	l.add(l.next, x)
	l.next++
	return a
}

func (l *behind) send() (*Batched, error) {
	parts := l.parts
	l.parts = nil
	return l.c.Batch(ctx, &Batch{l.s, parts})
}

// What programs were told is what comes of it, to the nanosecond.
func TestBatchKeepsPromises(t *testing.T) {
	e := newEnv(t)
	l := e.behind(Root, Root+1)
	a, b := l.file("a"), l.file("b")
	write := &Write{Caller: Caller{UID: 5, GID: 6}, Ino: b.Ino, Slices: []Slice{{Data: []byte("data")}}}
	l.add(0, write)
	set := &SetAttr{Caller: Caller{UID: 5, GID: 6}, Ino: b.Ino, Set: SetMode | SetMtime, Mode: 0o600, Mtime: 7}
	b.Size, b.Mapped = 4, 4
	require.True(t, set.Expect(b, l.at+1))
	l.add(0, set)
	l.add(0, &Rename{Caller: Caller{UID: 5}, Dir: Root, Name: "a", ToDir: Root, ToName: "c"})
	moved := l.at
	l.file("gone")
	l.add(0, &Remove{Caller: Caller{UID: 5}, Dir: Root, Name: "gone"})
	r, err := l.send()
	require.NoError(t, err)
	e.audit()
	require.Equal(t, []string{"c", "b"}, l.look(Root), "what is renamed keeps its place")

	mine := e.c.In(func() SessionID { return e.first })
	got, err := mine.Attr(ctx, b.Ino)
	require.NoError(t, err)
	require.Equal(t, []uint64{0, 0, got.Version, 0, 0, 0, 0}, r.Versions)
	b.Version, b.Data = got.Version, got.Data
	require.Equal(t, b, got)
	got, err = mine.Attr(ctx, a.Ino)
	require.NoError(t, err)
	a.Version, a.Ctime = got.Version, moved
	require.Equal(t, a, got)
	got, err = mine.Attr(ctx, Root)
	require.NoError(t, err)
	require.Equal(t, []any{uint64(2), l.at}, []any{got.Size, got.Mtime})
}

// look lists a directory in the name of the first session.
func (e *env) look(dir Ino) (names []string) {
	l, err := e.c.In(func() SessionID { return e.first }).Entries(ctx, dir, 0, 100, false)
	require.NoError(e.t, err)
	for _, x := range l.List {
		names = append(names, x.Name)
	}
	return names
}

// A directory is made under a number that was drawn for it, and is used at once.
func TestBatchMakesDirectories(t *testing.T) {
	e := newEnv(t)
	r, err := e.c.Reserve(ctx, &Reserve{e.first})
	require.NoError(t, err)
	l := e.behind(Root, Root+1)
	x := &Make{Dir: Root, Name: "d", Type: TypeDir, Mode: 0o777}
	d := x.Expect(&l.dir, r.First, l.at+1)
	l.add(r.First, x)
	require.Equal(t, uint32(3), l.dir.Links)
	l.add(r.First+1, &Make{Dir: r.First, Name: "f", Type: TypeFile})
	_, err = l.send()
	require.NoError(t, err)
	e.audit()
	require.Equal(t, []string{"f"}, e.look(r.First))
	require.Equal(t, d.Btime, e.attr(r.First).Btime)

	for name, n := range map[string]Ino{"taken": r.First, "of a file": r.First + 5, "not drawn": r.First + ReservedDirs<<blockBits, "root": Root, "past": pastBit | r.First} {
		l.add(n, &Make{Dir: Root, Name: "e", Type: TypeDir, Mode: 0o777})
		_, err = l.send()
		require.Error(t, err, name)
	}
	e.audit()
}

// All of a batch is done, or nothing; a part that cannot be done with others can be done alone.
func TestBatchIsAllOrNothing(t *testing.T) {
	e := newEnv(t)
	other := e.session("other")
	old := e.file("old")
	l := e.behind(Root, old+1)
	for name, x := range map[string]struct {
		part   Late
		reason string
		alone  string // the reason then
	}{
		"name taken":     {&Make{Dir: Root, Name: "new", Type: TypeFile}, ReasonExists, ""},
		"wrong number":   {&Make{Dir: Root, Name: "x", Type: TypeFile}, ReasonVersion, ReasonVersion},
		"size":           {&SetAttr{Ino: old, Set: SetSize}, ReasonArgument, ReasonArgument},
		"no permission":  {&Remove{Caller: Caller{UID: 9}, Dir: old, Name: "x"}, ReasonNotDir, ReasonNotDir},
		"lease of other": {&SetAttr{Ino: old, Set: SetMode}, ReasonRecall, ReasonRecall},
	} {
		if x.reason == ReasonRecall {
			require.NoError(t, e.lease(other, old, false))
		}
		before := e.look(Root)
		l.next = old + 1
		l.file("new")
		n := Ino(0)
		if x.reason == ReasonVersion {
			n = old + 500
		}
		l.add(n, x.part)
		last := l.parts[1]
		_, err := l.send()
		require.Equal(t, x.reason, store.ReasonOf(err), name)
		require.Equal(t, before, e.look(Root), name)
		require.Zero(t, e.yield(other), "a batch recalls nothing")
		if x.alone != "" {
			_, err = e.c.Batch(ctx, &Batch{e.first, []Part{last}})
			require.Equal(t, x.alone, store.ReasonOf(err), name)
		}
		if x.alone == ReasonRecall {
			require.Equal(t, 1, e.yield(other), "a single part does")
		}
		e.audit()
	}
}

// A part that looks at many rows would miss what others have just written.
func TestBatchWithoutIterators(t *testing.T) {
	e := newEnv(t)
	f := e.file("f")
	_, err := e.c.Link(ctx, &Link{e.as(0), f, Root, "g"})
	require.NoError(t, err)
	l := e.behind(Root, f+1)
	l.file("new")
	l.add(0, &Remove{Dir: Root, Name: "f"})
	d := e.make(Root, "d", TypeDir, 0o777)
	l.add(0, &Rename{Dir: Root, Name: "g", ToDir: d, ToName: "g"})
	l.add(0, &Remove{Dir: d, Name: "g"})
	parts := l.parts
	if _, err = l.send(); err != nil {
		require.Equal(t, ReasonAlone, store.ReasonOf(err))
		for _, p := range parts {
			_, err = e.c.Batch(ctx, &Batch{e.first, []Part{p}})
			require.NoError(t, err)
		}
	}
	e.audit()
	require.Equal(t, []string{"d", "new"}, e.look(Root))
}

// Nobody else looks at a directory that is lent before it was given back, with all that was done.
func TestOthersWaitForTheLent(t *testing.T) {
	e := newEnv(t)
	other := e.session("other")
	theirs := e.c.In(func() SessionID { return other })
	next := Root + 1
	back := func() {
		n, err := e.c.Notices(ctx, e.first)
		require.NoError(t, err)
		if len(n.Recalled) == 0 {
			return
		}
		l := &behind{env: e, s: e.first, next: next, dir: Attr{Ino: Root, Type: TypeDir, Mode: 0o777, Links: 2, Plain: true}}
		l.file("new")
		next++
		_, err = l.send()
		require.NoError(t, err)
		require.NoError(t, e.c.Yield(ctx, &Yield{e.first, n.Recalled}))
	}
	for name, finds := range map[string]func() (int, error){
		"look up": func() (int, error) { _, err := theirs.Lookup(ctx, &Caller{}, Root, "new"); return 1, err },
		"list": func() (int, error) {
			l, err := theirs.Entries(ctx, Root, 0, 10, false)
			return len(l.List), err
		},
		"attributes": func() (int, error) {
			a, err := theirs.Attr(ctx, Root)
			return int(a.Size), err
		},
		"path": func() (int, error) {
			_, err := e.c.OpenPath(ctx, &OpenPath{Path: Path{Root, []string{"new"}}})
			return 1, err
		},
		"paths": func() (int, error) {
			l, err := e.c.ListPaths(ctx, &ListPaths{Dir: Root, Max: 10})
			return len(l.List), err
		},
		"snapshot": func() (int, error) {
			if _, err := e.c.TakeSnapshot(ctx, &TakeSnapshot{"s"}); err != nil {
				return 0, err
			}
			s, err := theirs.Lookup(ctx, &Caller{}, SnapshotsOf(Root), "s")
			if err != nil {
				return 0, err
			}
			return int(s.Size), nil
		},
		"remove": func() (int, error) {
			return 1, Insist(ctx, func() error {
				_, err := e.c.Remove(ctx, &Remove{Caller: Caller{Session: other}, Dir: Root, Name: "new"})
				return err
			})
		},
	} {
		require.NoError(t, e.lease(e.first, Root, true), name)
		done := make(chan error, 1)
		go func() {
			n, err := finds()
			if err == nil && n != 1 {
				err = fmt.Errorf("found %d", n)
			}
			done <- err
		}()
		for ended := false; !ended; {
			select {
			case err := <-done:
				require.NoError(t, err, name)
				ended = true
			case <-time.After(firstPause):
				back()
			}
		}
		e.audit()
		if name != "remove" {
			require.NoError(t, e.remove(Root, "new", false), name)
		}
	}
}

// Where a limit counts, nothing is lent: who makes too much hears of it at once.
func TestLimitedDirectoriesAreNotLent(t *testing.T) {
	e := newEnv(t)
	d := e.make(Root, "d", TypeDir, 0o777)
	sub := e.make(d, "sub", TypeDir, 0o777)
	lent := func(uid uint32, n Ino) bool {
		l, err := e.c.Lease(ctx, &Lease{Caller{Session: e.first, UID: uid}, []Ino{n}, true})
		require.NoError(t, err)
		return len(l.Granted) == 1
	}
	require.True(t, lent(0, sub))
	done := make(chan error, 1)
	go func() { done <- e.c.SetLimit(ctx, &SetLimit{d, Usage{Inodes: 5}}) }()
	for e.yield(e.first) == 0 { // it is recalled before the limit counts
		time.Sleep(time.Millisecond)
	}
	require.NoError(t, <-done)
	require.False(t, lent(0, sub))
	require.True(t, lent(0, Root))
	require.Equal(t, 0, e.yield(e.first))
	require.NoError(t, e.c.Yield(ctx, &Yield{e.first, []Ino{Root}}))
	require.NoError(t, e.c.SetLimit(ctx, &SetLimit{d, Usage{}}))
	require.NoError(t, e.c.SetUserLimit(ctx, &SetUserLimit{7, Usage{Inodes: 5}}))
	require.False(t, lent(7, sub))
	require.True(t, lent(8, sub))
	e.audit()
}
