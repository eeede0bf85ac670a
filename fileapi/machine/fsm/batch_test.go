package fsm

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// behind is what a mount does with a directory that is lent to it, and tells the machine of later.
type behind struct {
	*env
	s     machine.SessionID
	dir   machine.Attr
	next  machine.Ino
	parts []machine.Part
	at    int64
}

func (e *env) behind(dir machine.Ino, next machine.Ino) *behind {
	require.NoError(e.t, e.lease(e.first, dir, true))
	a, err := e.c.In(func() machine.SessionID { return e.first }).Attr(ctx, dir)
	require.NoError(e.t, err)
	return &behind{env: e, s: e.first, dir: *a, next: next, at: e.now.UnixNano() - 5_000_000}
}

func (l *behind) add(ino machine.Ino, x machine.Late) {
	l.at++
	l.parts = append(l.parts, machine.Part{At: l.at, Ino: ino, Command: x})
}

func (l *behind) file(name string) *machine.Attr {
	x := &machine.Make{Caller: machine.Caller{UID: 5, GID: 6}, Dir: l.dir.Ino, Name: name, Type: machine.TypeFile, Mode: 0o666, Umask: 0o022}
	a := x.Expect(&l.dir, l.next, l.at+1)
	require.NotNil(l.t, a)
	l.add(l.next, x)
	l.next++
	return a
}

func (l *behind) send() (*machine.Batched, error) {
	parts := l.parts
	l.parts = nil
	return sendBatch(l.c, &machine.Batch{Session: l.s, Parts: parts})
}

// What programs were told is what comes of it, to the nanosecond.
func TestBatchKeepsPromises(t *testing.T) {
	e := newEnv(t)
	l := e.behind(machine.Root, machine.Root+1)
	a, b := l.file("a"), l.file("b")
	write := &machine.Write{Caller: machine.Caller{UID: 5, GID: 6}, Ino: b.Ino, Slices: []machine.Slice{{Data: []byte("data")}}}
	l.add(0, write)
	set := &machine.SetAttr{Caller: machine.Caller{UID: 5, GID: 6}, Ino: b.Ino, Set: machine.SetMode | machine.SetMtime, Mode: 0o600, Mtime: 7}
	b.Size, b.Mapped = 4, 4
	require.True(t, set.Expect(b, l.at+1))
	l.add(0, set)
	l.add(0, &machine.Rename{Caller: machine.Caller{UID: 5}, Dir: machine.Root, Name: "a", ToDir: machine.Root, ToName: "c"})
	moved := l.at
	l.file("gone")
	l.add(0, &machine.Remove{Caller: machine.Caller{UID: 5}, Dir: machine.Root, Name: "gone"})
	r, err := l.send()
	require.NoError(t, err)
	e.audit()
	require.Equal(t, []string{"c", "b"}, l.look(machine.Root), "what is renamed keeps its place")

	mine := e.c.In(func() machine.SessionID { return e.first })
	got, err := mine.Attr(ctx, b.Ino)
	require.NoError(t, err)
	require.Equal(t, []uint64{0, 0, got.Version, 0, 0, 0, 0}, r.Versions)
	b.Version, b.Data = got.Version, got.Data
	require.Equal(t, b, got)
	got, err = mine.Attr(ctx, a.Ino)
	require.NoError(t, err)
	a.Version, a.Ctime = got.Version, moved
	require.Equal(t, a, got)
	got, err = mine.Attr(ctx, machine.Root)
	require.NoError(t, err)
	require.Equal(t, []any{uint64(2), l.at}, []any{got.Size, got.Mtime})
}

// look lists a directory in the name of the first session.
func (e *env) look(dir machine.Ino) (names []string) {
	l, err := e.c.In(func() machine.SessionID { return e.first }).Entries(ctx, dir, 0, 100, false)
	require.NoError(e.t, err)
	for _, x := range l.List {
		names = append(names, x.Name)
	}
	return names
}

// A directory is made under a number that was drawn for it, and is used at once.
func TestBatchMakesDirectories(t *testing.T) {
	e := newEnv(t)
	r, err := e.c.Reserve(ctx, &machine.Reserve{Session: e.first})
	require.NoError(t, err)
	l := e.behind(machine.Root, machine.Root+1)
	x := &machine.Make{Dir: machine.Root, Name: "d", Type: machine.TypeDir, Mode: 0o777}
	d := x.Expect(&l.dir, r.First, l.at+1)
	l.add(r.First, x)
	require.Equal(t, uint32(3), l.dir.Links)
	l.add(r.First+1, &machine.Make{Dir: r.First, Name: "f", Type: machine.TypeFile})
	_, err = l.send()
	require.NoError(t, err)
	e.audit()
	require.Equal(t, []string{"f"}, e.look(r.First))
	require.Equal(t, d.Btime, e.attr(r.First).Btime)

	for name, n := range map[string]machine.Ino{"taken": r.First, "of a file": r.First + 5, "not drawn": r.First + machine.ReservedDirs<<machine.BlockBits, "root": machine.Root, "past": machine.PastBit | r.First} {
		l.add(n, &machine.Make{Dir: machine.Root, Name: "e", Type: machine.TypeDir, Mode: 0o777})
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
	l := e.behind(machine.Root, old+1)
	for name, x := range map[string]struct {
		part   machine.Late
		reason string
		alone  string // the reason then
	}{
		"name taken":     {&machine.Make{Dir: machine.Root, Name: "new", Type: machine.TypeFile}, machine.ReasonExists, ""},
		"wrong number":   {&machine.Make{Dir: machine.Root, Name: "x", Type: machine.TypeFile}, machine.ReasonVersion, machine.ReasonVersion},
		"size":           {&machine.SetAttr{Ino: old, Set: machine.SetSize}, machine.ReasonArgument, machine.ReasonArgument},
		"no permission":  {&machine.Remove{Caller: machine.Caller{UID: 9}, Dir: old, Name: "x"}, machine.ReasonNotDir, machine.ReasonNotDir},
		"lease of other": {&machine.SetAttr{Ino: old, Set: machine.SetMode}, machine.ReasonRecall, machine.ReasonRecall},
	} {
		if x.reason == machine.ReasonRecall {
			require.NoError(t, e.lease(other, old, false))
		}
		before := e.look(machine.Root)
		l.next = old + 1
		l.file("new")
		n := machine.Ino(0)
		if x.reason == machine.ReasonVersion {
			n = old + 500
		}
		l.add(n, x.part)
		last := l.parts[1]
		_, err := l.send()
		require.Equal(t, x.reason, store.ReasonOf(err), name)
		require.Equal(t, before, e.look(machine.Root), name)
		require.Zero(t, e.yield(other), "a batch recalls nothing")
		if x.alone != "" {
			_, err = sendBatch(e.c, &machine.Batch{Session: e.first, Parts: []machine.Part{last}})
			require.Equal(t, x.alone, store.ReasonOf(err), name)
		}
		if x.alone == machine.ReasonRecall {
			require.Equal(t, 1, e.yield(other), "a single part does")
		}
		e.audit()
	}
}

// A part that looks at many rows would miss what others have just written.
func TestBatchWithoutIterators(t *testing.T) {
	e := newEnv(t)
	f := e.file("f")
	_, err := e.c.Link(ctx, &machine.Link{Caller: e.as(0), Ino: f, Dir: machine.Root, Name: "g"})
	require.NoError(t, err)
	l := e.behind(machine.Root, f+1)
	l.file("new")
	l.add(0, &machine.Remove{Dir: machine.Root, Name: "f"})
	d := e.make(machine.Root, "d", machine.TypeDir, 0o777)
	l.add(0, &machine.Rename{Dir: machine.Root, Name: "g", ToDir: d, ToName: "g"})
	l.add(0, &machine.Remove{Dir: d, Name: "g"})
	parts := l.parts
	if _, err = l.send(); err != nil {
		require.Equal(t, machine.ReasonAlone, store.ReasonOf(err))
		for _, p := range parts {
			_, err = sendBatch(e.c, &machine.Batch{Session: e.first, Parts: []machine.Part{p}})
			require.NoError(t, err)
		}
	}
	e.audit()
	require.Equal(t, []string{"d", "new"}, e.look(machine.Root))
}

// Nobody else looks at a directory that is lent before it was given back, with all that was done.
func TestOthersWaitForTheLent(t *testing.T) {
	e := newEnv(t)
	other := e.session("other")
	theirs := e.c.In(func() machine.SessionID { return other })
	next := machine.Root + 1
	back := func() {
		n, err := e.c.Notices(ctx, e.first)
		require.NoError(t, err)
		if len(n.Recalled) == 0 {
			return
		}
		l := &behind{env: e, s: e.first, next: next, dir: machine.Attr{Ino: machine.Root, Type: machine.TypeDir, Mode: 0o777, Links: 2, Plain: true}}
		l.file("new")
		next++
		_, err = l.send()
		require.NoError(t, err)
		require.NoError(t, e.c.Yield(ctx, &machine.Yield{Session: e.first, Inos: n.Recalled}))
	}
	for name, finds := range map[string]func() (int, error){
		"look up": func() (int, error) {
			_, err := theirs.Lookup(ctx, &machine.Caller{}, machine.Root, "new")
			return 1, err
		},
		"list": func() (int, error) {
			l, err := theirs.Entries(ctx, machine.Root, 0, 10, false)
			return len(l.List), err
		},
		"attributes": func() (int, error) {
			a, err := theirs.Attr(ctx, machine.Root)
			return int(a.Size), err
		},
		"path": func() (int, error) {
			_, err := e.c.OpenPath(ctx, &machine.OpenPath{Path: machine.Path{Dir: machine.Root, Names: []string{"new"}}})
			return 1, err
		},
		"paths": func() (int, error) {
			l, err := e.c.ListPaths(ctx, &machine.ListPaths{Dir: machine.Root, Max: 10})
			return len(l.List), err
		},
		"snapshot": func() (int, error) {
			if _, err := e.c.TakeSnapshot(ctx, &machine.TakeSnapshot{Name: "s"}); err != nil {
				return 0, err
			}
			s, err := theirs.Lookup(ctx, &machine.Caller{}, machine.SnapshotsOf(machine.Root), "s")
			if err != nil {
				return 0, err
			}
			return int(s.Size), nil
		},
		"remove": func() (int, error) {
			return 1, machine.Insist(ctx, func() error {
				_, err := e.c.Remove(ctx, &machine.Remove{Caller: machine.Caller{Session: other}, Dir: machine.Root, Name: "new"})
				return err
			})
		},
	} {
		require.NoError(t, e.lease(e.first, machine.Root, true), name)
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
			case <-time.After(machine.FirstPause):
				back()
			}
		}
		e.audit()
		if name != "remove" {
			require.NoError(t, e.remove(machine.Root, "new", false), name)
		}
	}
}

// Where a limit counts, nothing is lent: who makes too much hears of it at once.
func TestLimitedDirectoriesAreNotLent(t *testing.T) {
	e := newEnv(t)
	d := e.make(machine.Root, "d", machine.TypeDir, 0o777)
	sub := e.make(d, "sub", machine.TypeDir, 0o777)
	lent := func(uid uint32, n machine.Ino) bool {
		l, err := e.c.Lease(ctx, &machine.Lease{Caller: machine.Caller{Session: e.first, UID: uid}, Inos: []machine.Ino{n}, Write: true})
		require.NoError(t, err)
		return len(l.Granted) == 1
	}
	require.True(t, lent(0, sub))
	done := make(chan error, 1)
	go func() { done <- e.c.SetLimit(ctx, &machine.SetLimit{Dir: d, Limit: machine.Usage{Inodes: 5}}) }()
	for e.yield(e.first) == 0 { // it is recalled before the limit counts
		time.Sleep(time.Millisecond)
	}
	require.NoError(t, <-done)
	require.False(t, lent(0, sub))
	require.True(t, lent(0, machine.Root))
	require.Equal(t, 0, e.yield(e.first))
	require.NoError(t, e.c.Yield(ctx, &machine.Yield{Session: e.first, Inos: []machine.Ino{machine.Root}}))
	require.NoError(t, e.c.SetLimit(ctx, &machine.SetLimit{Dir: d, Limit: machine.Usage{}}))
	require.NoError(t, e.c.SetUserLimit(ctx, &machine.SetUserLimit{UID: 7, Limit: machine.Usage{Inodes: 5}}))
	require.False(t, lent(7, sub))
	require.True(t, lent(8, sub))
	e.audit()
}

// sendBatch sends a batch by itself, as the logs of the first release have it.
func sendBatch(c *machine.Client, x *machine.Batch) (*machine.Batched, error) {
	var b machine.Batched
	return &b, c.Do(ctx, machine.Root, machine.OpBatch, x, &b)
}
