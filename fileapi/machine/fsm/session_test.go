package fsm

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func (e *env) renew(s machine.SessionID, announced store.Time) *machine.Renewed {
	r, err := e.c.Renew(ctx, &machine.Renew{Session: s, Announced: announced})
	require.NoError(e.t, err)
	return r
}

func (e *env) wait(d time.Duration) { e.now = e.now.Add(d) }

// alive keeps a session alive for a while, and renews it as a mount does.
func (e *env) alive(d time.Duration, sessions ...machine.SessionID) {
	for ; d > 0; d -= 5 * time.Second {
		e.wait(5 * time.Second)
		for _, s := range sessions {
			e.renew(s, 0)
		}
	}
}

func (e *env) write(s machine.SessionID, n machine.Ino, text string) error {
	_, err := e.c.Write(ctx, &machine.Write{Caller: machine.Caller{Session: s}, Ino: n, Slices: []machine.Slice{{Data: []byte(text)}}})
	return err
}

// With one session a removed file goes at once, unless the session has it open.
func TestRemovedFilesOfOneSession(t *testing.T) {
	e := newEnv(t)
	n := e.file("a")
	require.NoError(t, e.write(e.first, n, "text"))
	r, err := e.c.Remove(ctx, &machine.Remove{Caller: e.as(0), Dir: machine.Root, Name: "a", Open: true})
	require.NoError(t, err)
	require.Equal(t, &machine.Removed{Ino: n, Links: 0}, r)
	now := e.renew(e.first, 0).Now
	e.renew(e.first, now)
	require.Zero(t, e.reap())
	require.NoError(t, e.write(e.first, n, "more"), "an open file works without a name")
	e.audit()
	_, err = e.c.Announce(ctx, &machine.Announce{Session: e.first, Closed: []machine.Ino{n}})
	require.NoError(t, err)
	require.Equal(t, 1, e.reap())
	_, err = e.c.Attr(ctx, n)
	requireFails(t, err, store.KindNotFound, machine.ReasonStale)
	e.audit()
}

// A file that is removed by one session stays until each other has said whether it
// has it open. Opening it takes no command.
func TestRemovedFilesStayForOthers(t *testing.T) {
	e := newEnv(t)
	reader := e.session("reader")
	before := e.renew(reader, 0).Now
	open, closed := e.file("open"), e.file("closed")
	require.NoError(t, e.remove(machine.Root, "open", false))
	require.NoError(t, e.remove(machine.Root, "closed", false))

	// The first has nothing open. The reader has not said anything since.
	e.renew(e.first, e.renew(e.first, 0).Now)
	e.renew(reader, before)
	require.Zero(t, e.reap())
	require.NoError(t, e.write(reader, open, "still there"))

	a, err := e.c.Announce(ctx, &machine.Announce{Session: reader, Open: []machine.Ino{open}})
	require.NoError(t, err)
	require.Empty(t, a.Stale)
	e.renew(reader, e.renew(reader, 0).Now)
	e.renew(e.first, e.renew(e.first, 0).Now)
	require.Equal(t, 1, e.reap())
	_, err = e.c.Attr(ctx, closed)
	requireFails(t, err, store.KindNotFound, machine.ReasonStale)
	require.NoError(t, e.write(reader, open, "still there"))
	a, err = e.c.Announce(ctx, &machine.Announce{Session: reader, Open: []machine.Ino{closed}})
	require.NoError(t, err)
	require.Equal(t, []machine.Ino{closed}, a.Stale)
	e.audit()

	// The reader dies. Somebody reaps, and its files go.
	e.alive(30*time.Second, e.first)
	e.reap()
	e.alive(10*time.Second, e.first)
	require.Equal(t, 1, e.reap())
	e.audit()
	l, err := e.c.Sessions(ctx, 0, 10)
	require.NoError(t, err)
	require.Len(t, l.List, 1)
}

// A session that is over changes nothing any more, whatever it still sends.
func TestEndedSessionsAreFenced(t *testing.T) {
	e := newEnv(t)
	old := e.session("old")
	n := e.file("a")
	lock := machine.Lock{Session: old, Owner: 1, Kind: machine.LockPOSIX, Write: true, End: 9}
	require.True(t, e.lock(n, lock, false).Granted)
	require.NoError(t, e.write(old, n, "1"))

	// Silence alone takes nothing away.
	e.alive(time.Hour, e.first)
	require.NoError(t, e.write(old, n, "2"))

	// Somebody wants the lock: the old session has a last chance, and it is over.
	mine := machine.Lock{Session: e.first, Owner: 1, Kind: machine.LockPOSIX, Write: true, End: 9}
	require.False(t, e.lock(n, mine, false).Granted)
	e.alive(time.Second, e.first)
	require.True(t, e.lock(n, mine, false).Granted)
	requireFails(t, e.write(old, n, "3"), store.KindPrecondition, machine.ReasonSession)
	_, err := e.c.Renew(ctx, &machine.Renew{Session: old})
	requireFails(t, err, store.KindPrecondition, machine.ReasonSession)
	_, err = e.c.SetLock(ctx, &machine.SetLock{Ino: n, Lock: lock})
	requireFails(t, err, store.KindPrecondition, machine.ReasonSession)
	_, err = e.c.Notices(ctx, old)
	requireFails(t, err, store.KindPrecondition, machine.ReasonSession)
	e.reap()
	e.audit()
	require.False(t, e.lock(n, machine.Lock{Session: e.first, Owner: 2, Kind: machine.LockPOSIX, Write: true}, false).Granted, "the lock is the new owner's")
}

// After an outage of the group every lease has run out. Who comes back in time
// keeps his locks.
func TestOutageEndsNoSession(t *testing.T) {
	e := newEnv(t)
	other := e.session("other")
	n := e.file("a")
	require.True(t, e.lock(n, machine.Lock{Session: other, Kind: machine.LockFlock, Write: true}, false).Granted)
	e.wait(time.Hour)
	require.False(t, e.lock(n, machine.Lock{Session: e.first, Kind: machine.LockFlock, Write: true}, false).Granted)
	e.reap()
	e.wait(4 * time.Second)
	e.renew(other, 0)
	e.wait(4 * time.Second)
	require.False(t, e.lock(n, machine.Lock{Session: e.first, Kind: machine.LockFlock, Write: true}, false).Granted)
	e.reap()
	e.renew(other, 0)
}

func TestCloseSession(t *testing.T) {
	e := newEnv(t)
	s := e.session("s")
	n := e.file("a")
	require.True(t, e.lock(n, machine.Lock{Session: s, Kind: machine.LockFlock, Write: true}, false).Granted)
	require.NoError(t, e.lease(s, n, true))
	require.NoError(t, e.c.CloseSession(ctx, &machine.CloseSession{Session: s}))
	require.NoError(t, e.write(e.first, n, "its lease counts for nothing"))
	require.True(t, e.lock(n, machine.Lock{Session: e.first, Kind: machine.LockFlock, Write: true}, false).Granted)
	e.reap()
	e.audit()
	requireFails(t, e.c.CloseSession(ctx, &machine.CloseSession{Session: s}), store.KindPrecondition, machine.ReasonSession)
}

// Removing what a session with much left behind takes several steps, each whole.
func TestReapGoesStepByStep(t *testing.T) {
	e := newEnv(t)
	s := e.session("s")
	var inos []machine.Ino
	for i := range stepHeld + 10 {
		name := string(rune('a'+i%26)) + string(rune('a'+i/26))
		inos = append(inos, e.file(name))
		require.NoError(t, e.write(s, inos[i], name))
		require.NoError(t, e.remove(machine.Root, name, false))
	}
	_, err := e.c.Announce(ctx, &machine.Announce{Session: s, Open: inos})
	require.NoError(t, err)
	e.renew(s, e.renew(s, 0).Now)
	e.renew(e.first, e.renew(e.first, 0).Now)
	require.Zero(t, e.reap())
	require.NoError(t, e.c.CloseSession(ctx, &machine.CloseSession{Session: s}))
	steps, gone := 0, 0
	for more := true; more; steps++ {
		r, err := e.c.Reap(ctx)
		require.NoError(t, err)
		gone, more = gone+int(r.Inodes), r.More
		e.audit()
	}
	require.Equal(t, len(inos), gone)
	require.GreaterOrEqual(t, steps, 4)
	e.wait(time.Minute)
	require.True(t, e.renew(e.first, 0).Reap, "somebody is asked to look again")
}
