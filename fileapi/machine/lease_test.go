package machine

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func (e *env) lease(s SessionID, n Ino, write bool) error {
	_, err := e.c.Lease(ctx, &Lease{Caller{Session: s}, []Ino{n}, write})
	return err
}

func (e *env) yield(s SessionID) (n int) {
	l, err := e.c.Notices(ctx, s)
	require.NoError(e.t, err)
	require.NoError(e.t, e.c.Yield(ctx, &Yield{s, l.Recalled}))
	return len(l.Recalled)
}

// Who makes something has a lease on it at once, and knows the directory.
func TestCreateLeases(t *testing.T) {
	e := newEnv(t)
	other := e.session("other")
	for _, typ := range []Type{TypeFile, TypeDir} {
		r, err := e.c.Create(ctx, &Create{Make{Caller: e.as(0), Dir: Root, Name: typ.String(), Type: typ, Mode: 0o777}})
		require.NoError(t, err)
		require.Equal(t, e.attr(r.Ino), &r.Attr)
		require.Equal(t, e.attr(Root), &r.Dir)
		require.True(t, r.Plain)
		chmod := &SetAttr{Caller: Caller{Session: other}, Ino: r.Ino, Set: SetMode, Mode: 0o700}
		_, err = e.c.SetAttr(ctx, chmod)
		requireFails(t, err, store.KindConflict, ReasonRecall)
		require.Equal(t, 1, e.yield(e.first))
		_, err = e.c.SetAttr(ctx, chmod)
		require.NoError(t, err)
	}
	again, err := e.c.Create(ctx, &Create{Make{Caller: e.as(0), Dir: Root, Name: TypeFile.String(), Type: TypeFile}})
	require.NoError(t, err)
	require.True(t, again.Existed)
	_, err = e.c.SetAttr(ctx, &SetAttr{Caller: Caller{Session: other}, Ino: again.Ino, Set: SetMode, Mode: 0o600})
	require.NoError(t, err, "what existed is not leased")
}

// Who has cached something hears of a change before it happens.
func TestChangesRecallLeases(t *testing.T) {
	e := newEnv(t)
	reader, other := e.session("reader"), e.session("other")
	f, d := e.file("f"), e.make(Root, "d", TypeDir, 0o777)
	e.make(d, "x", TypeFile, 0o666)
	who := e.as(0)
	for name, x := range map[string]struct {
		cached Ino
		change func() error
	}{
		"write": {f, func() error { return e.write(e.first, f, "x") }},
		"mode": {f, func() error {
			_, err := e.c.SetAttr(ctx, &SetAttr{Caller: who, Ino: f, Set: SetMode, Mode: 0o666})
			return err
		}},
		"attribute": {f, func() error {
			_, err := e.c.SetXattr(ctx, &SetXattr{Caller: who, Ino: f, Name: "user.a"})
			return err
		}},
		"new entry": {d, func() error {
			_, err := e.c.Make(ctx, &Make{Caller: who, Dir: d, Name: "new", Type: TypeFile, Exclusive: true})
			return err
		}},
		"rename": {d, func() error {
			_, err := e.c.Rename(ctx, &Rename{Caller: who, Dir: d, Name: "x", ToDir: Root, ToName: "x"})
			return err
		}},
		"link": {f, func() error {
			_, err := e.c.Link(ctx, &Link{who, f, Root, "link"})
			return err
		}},
	} {
		require.NoError(t, e.lease(reader, x.cached, false), name)
		require.NoError(t, e.lease(other, x.cached, false), name)
		require.NoError(t, e.lease(e.first, x.cached, false), name)
		before := e.attr(x.cached)
		for range 2 {
			requireFails(t, x.change(), store.KindConflict, ReasonRecall)
			require.Equal(t, before, e.attr(x.cached), name)
			e.audit()
		}
		require.Equal(t, 1, e.yield(reader), name)
		requireFails(t, x.change(), store.KindConflict, ReasonRecall)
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
	a, err := e.c.In(func() SessionID { return e.first }).Attr(ctx, n)
	require.NoError(t, err)
	require.True(t, a.Lent)
	require.NoError(t, e.write(e.first, n, "mine"))
	requireFails(t, e.lease(other, n, false), store.KindConflict, ReasonRecall)
	require.Equal(t, 1, e.yield(e.first))
	require.NoError(t, e.lease(other, n, false))
	require.NoError(t, e.lease(e.first, n, false))
	require.False(t, e.attr(n).Lent)
	l, err := e.c.Lease(ctx, &Lease{Caller{Session: other}, []Ino{n}, true})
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
	x := &Copy{Caller: e.as(0), From: n, To: m, Len: 1}
	requireFails(t, e.write(e.first, n, "x"), store.KindConflict, ReasonRecall)
	e.alive(10*time.Second, stubborn, e.first)
	requireFails(t, e.write(e.first, n, "x"), store.KindConflict, ReasonRecall)
	e.alive(5*time.Second, stubborn, e.first)
	requireFails(t, e.write(e.first, n, "x"), store.KindConflict, ReasonRecall)
	require.NoError(t, e.write(e.first, n, "x"))
	_, err := e.c.Copy(ctx, x)
	require.NoError(t, err)
	requireFails(t, e.write(stubborn, n, "y"), store.KindPrecondition, ReasonSession)
	e.reap()
	e.audit()
}

// A listing is leased in one command, but for what others write to.
func TestLeasesOfAListing(t *testing.T) {
	e := newEnv(t)
	other := e.session("other")
	a, b, c := e.file("a"), e.file("b"), e.file("c")
	require.NoError(t, e.lease(other, b, true))
	require.NoError(t, e.remove(Root, "c", false))
	e.renew(other, e.renew(other, 0).Now)
	e.renew(e.first, e.renew(e.first, 0).Now)
	require.Equal(t, 1, e.reap())
	l, err := e.c.Lease(ctx, &Lease{Caller: e.as(0), Inos: []Ino{a, b, c, Root}})
	require.NoError(t, err)
	require.Equal(t, []Attr{*e.attr(a), *e.attr(Root)}, l.Granted)
	require.Zero(t, e.yield(other))
	requireFails(t, e.lease(e.first, c, false), store.KindNotFound, ReasonStale)
	e.audit()
}
