package fsm

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func (e *env) lease(s machine.SessionID, n machine.Ino, write bool) error {
	_, err := e.c.Lease(ctx, &machine.Lease{Caller: machine.Caller{Session: s}, Inos: []machine.Ino{n}, Write: write})
	return err
}

func (e *env) yield(s machine.SessionID) (n int) {
	l, err := e.c.Notices(ctx, s)
	require.NoError(e.t, err)
	require.NoError(e.t, e.c.Yield(ctx, &machine.Yield{Session: s, Inos: l.Recalled}))
	return len(l.Recalled)
}

// Who makes something has a lease on it at once, and knows the directory.
func TestCreateLeases(t *testing.T) {
	e := newEnv(t)
	other := e.session("other")
	for _, typ := range []machine.Type{machine.TypeFile, machine.TypeDir} {
		r, err := e.c.Create(ctx, &machine.Create{Make: machine.Make{Caller: e.as(0), Dir: machine.Root, Name: typ.String(), Type: typ, Mode: 0o777}})
		require.NoError(t, err)
		require.Equal(t, e.attr(r.Ino), &r.Attr)
		require.Equal(t, e.attr(machine.Root), &r.Dir)
		require.True(t, r.Plain)
		chmod := &machine.SetAttr{Caller: machine.Caller{Session: other}, Ino: r.Ino, Set: machine.SetMode, Mode: 0o700}
		_, err = e.c.SetAttr(ctx, chmod)
		requireFails(t, err, store.KindConflict, machine.ReasonRecall)
		require.Equal(t, 1, e.yield(e.first))
		_, err = e.c.SetAttr(ctx, chmod)
		require.NoError(t, err)
	}
	again, err := e.c.Create(ctx, &machine.Create{Make: machine.Make{Caller: e.as(0), Dir: machine.Root, Name: machine.TypeFile.String(), Type: machine.TypeFile}})
	require.NoError(t, err)
	require.True(t, again.Existed)
	_, err = e.c.SetAttr(ctx, &machine.SetAttr{Caller: machine.Caller{Session: other}, Ino: again.Ino, Set: machine.SetMode, Mode: 0o600})
	require.NoError(t, err, "what existed is not leased")
}

// Who has cached something hears of a change before it happens.
func TestChangesRecallLeases(t *testing.T) {
	e := newEnv(t)
	reader, other := e.session("reader"), e.session("other")
	f, d := e.file("f"), e.make(machine.Root, "d", machine.TypeDir, 0o777)
	e.make(d, "x", machine.TypeFile, 0o666)
	who := e.as(0)
	for name, x := range map[string]struct {
		cached machine.Ino
		change func() error
	}{
		"write": {f, func() error { return e.write(e.first, f, "x") }},
		"mode": {f, func() error {
			_, err := e.c.SetAttr(ctx, &machine.SetAttr{Caller: who, Ino: f, Set: machine.SetMode, Mode: 0o666})
			return err
		}},
		"attribute": {f, func() error {
			_, err := e.c.SetXattr(ctx, &machine.SetXattr{Caller: who, Ino: f, Name: "user.a"})
			return err
		}},
		"new entry": {d, func() error {
			_, err := e.c.Make(ctx, &machine.Make{Caller: who, Dir: d, Name: "new", Type: machine.TypeFile, Exclusive: true})
			return err
		}},
		"rename": {d, func() error {
			_, err := e.c.Rename(ctx, &machine.Rename{Caller: who, Dir: d, Name: "x", ToDir: machine.Root, ToName: "x"})
			return err
		}},
		"link": {f, func() error {
			_, err := e.c.Link(ctx, &machine.Link{Caller: who, Ino: f, Dir: machine.Root, Name: "link"})
			return err
		}},
	} {
		require.NoError(t, e.lease(reader, x.cached, false), name)
		require.NoError(t, e.lease(other, x.cached, false), name)
		require.NoError(t, e.lease(e.first, x.cached, false), name)
		before := e.attr(x.cached)
		for range 2 {
			requireFails(t, x.change(), store.KindConflict, machine.ReasonRecall)
			require.Equal(t, before, e.attr(x.cached), name)
			e.audit()
		}
		require.Equal(t, 1, e.yield(reader), name)
		requireFails(t, x.change(), store.KindConflict, machine.ReasonRecall)
		require.Equal(t, 1, e.yield(other), name)
		require.NoError(t, x.change(), name)
		require.Zero(t, e.yield(e.first), "nobody recalls his own")
		e.audit()
	}
}

func TestWriterLease(t *testing.T) {
	e := newEnv(t)
	other := e.session("other")
	n := e.file("f")
	require.NoError(t, e.lease(e.first, n, true))
	a, err := e.c.In(func() machine.SessionID { return e.first }).Attr(ctx, n)
	require.NoError(t, err)
	require.True(t, a.Lent)
	require.NoError(t, e.write(e.first, n, "mine"))
	requireFails(t, e.lease(other, n, false), store.KindConflict, machine.ReasonRecall)
	require.Equal(t, 1, e.yield(e.first))
	require.NoError(t, e.lease(other, n, false))
	require.NoError(t, e.lease(e.first, n, false))
	require.False(t, e.attr(n).Lent)
	l, err := e.c.Lease(ctx, &machine.Lease{Caller: machine.Caller{Session: other}, Inos: []machine.Ino{n}, Write: true})
	require.NoError(t, err)
	require.Empty(t, l.Granted)
	require.Zero(t, e.yield(e.first), "who reads does not hear of it")
	e.audit()
}

// A session that keeps a lease that others want loses it with all it has.
func TestKeptLeasesEndTheSession(t *testing.T) {
	e := newEnv(t)
	stubborn := e.session("stubborn")
	n, m := e.file("f"), e.file("g")
	require.NoError(t, e.lease(stubborn, n, true))
	require.NoError(t, e.lease(stubborn, m, true))
	x := &machine.Copy{Caller: e.as(0), From: n, To: m, Len: 1}
	requireFails(t, e.write(e.first, n, "x"), store.KindConflict, machine.ReasonRecall)
	e.alive(10*time.Second, stubborn, e.first)
	requireFails(t, e.write(e.first, n, "x"), store.KindConflict, machine.ReasonRecall)
	e.alive(5*time.Second, stubborn, e.first)
	requireFails(t, e.write(e.first, n, "x"), store.KindConflict, machine.ReasonRecall)
	require.NoError(t, e.write(e.first, n, "x"))
	_, err := e.c.Copy(ctx, x)
	require.NoError(t, err)
	requireFails(t, e.write(stubborn, n, "y"), store.KindPrecondition, machine.ReasonSession)
	e.reap()
	e.audit()
}

// A listing is leased in one command, but for what others write to.
func TestLeasesOfAListing(t *testing.T) {
	e := newEnv(t)
	other := e.session("other")
	a, b, c := e.file("a"), e.file("b"), e.file("c")
	require.NoError(t, e.lease(other, b, true))
	require.NoError(t, e.remove(machine.Root, "c", false))
	e.renew(other, e.renew(other, 0).Now)
	e.renew(e.first, e.renew(e.first, 0).Now)
	require.Equal(t, 1, e.reap())
	l, err := e.c.Lease(ctx, &machine.Lease{Caller: e.as(0), Inos: []machine.Ino{a, b, c, machine.Root}})
	require.NoError(t, err)
	require.Equal(t, []machine.Attr{*e.attr(a), *e.attr(machine.Root)}, l.Granted)
	require.Zero(t, e.yield(other))
	requireFails(t, e.lease(e.first, c, false), store.KindNotFound, machine.ReasonStale)
	e.audit()
}
