package fsm

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func (e *env) lock(n machine.Ino, l machine.Lock, wait bool) *machine.Locked {
	r, err := e.c.SetLock(ctx, &machine.SetLock{Ino: n, Lock: l, Wait: wait})
	require.NoError(e.t, err)
	return r
}

func (e *env) unlock(n machine.Ino, l machine.Lock) {
	_, err := e.c.SetLock(ctx, &machine.SetLock{Ino: n, Lock: l, Unlock: true})
	require.NoError(e.t, err)
}

// TestLockModel compares record locks with a table of bytes: who has each, and how.
func TestLockModel(t *testing.T) {
	setRapid(t, "150", "60")
	rapid.Check(t, func(t *rapid.T) {
		e := newEnv(t)
		sessions := []machine.SessionID{e.first, e.session("2")}
		n := e.file("f")
		const size = 12
		type owner struct {
			session machine.SessionID
			owner   uint64
		}
		type hold struct {
			owner
			write bool
		}
		var bytes [size]map[owner]bool // whether to write
		for i := range bytes {
			bytes[i] = map[owner]bool{}
		}
		t.Repeat(map[string]func(*rapid.T){
			"lock": func(t *rapid.T) {
				who := owner{rapid.SampledFrom(sessions).Draw(t, "session"), rapid.Uint64Range(1, 2).Draw(t, "owner")}
				from := rapid.Uint64Range(0, size-1).Draw(t, "from")
				to := rapid.Uint64Range(from, size-1).Draw(t, "to")
				how := rapid.IntRange(0, 2).Draw(t, "how")
				l := machine.Lock{Session: who.session, Owner: who.owner, Kind: machine.LockPOSIX, Write: how == 2, Start: from, End: to}
				if how == 0 {
					e.unlock(n, l)
					for i := from; i <= to; i++ {
						delete(bytes[i], who)
					}
					return
				}
				free := true
				for i := from; i <= to; i++ {
					for o, write := range bytes[i] {
						free = free && (o == who || !write && how == 1)
					}
				}
				test, err := e.c.TestLock(ctx, n, l)
				require.NoError(t, err)
				require.Equal(t, free, test.Granted)
				require.Equal(t, free, e.lock(n, l, false).Granted)
				for i := from; free && i <= to; i++ {
					bytes[i][who] = how == 2
				}
			},
			"": func(t *rapid.T) {
				e.inspect(func(v view) error {
					r, err := v.locks(n)
					require.NoError(t, err)
					var have [size]map[owner]bool
					for i := range have {
						have[i] = map[owner]bool{}
					}
					for _, l := range r.held {
						for i := l.Start; i <= l.End; i++ {
							_, twice := have[i][owner{l.Session, l.Owner}]
							require.False(t, twice)
							have[i][owner{l.Session, l.Owner}] = l.Write
						}
					}
					require.Equal(t, bytes, have)
					return nil
				})
			},
		})
		e.audit()
	})
}

func TestWaitingForLocks(t *testing.T) {
	e := newEnv(t)
	other := e.session("other")
	n := e.file("f")
	first := machine.Lock{Session: e.first, Owner: 1, Kind: machine.LockPOSIX, Write: true, End: machine.LockEnd}
	second, third := first, first
	second.Session, third.Owner = other, 3
	require.True(t, e.lock(n, first, true).Granted)
	for range 2 {
		r := e.lock(n, second, true)
		require.False(t, r.Granted)
		require.Equal(t, first, r.Holder)
	}
	require.False(t, e.lock(n, third, true).Granted)
	e.audit()
	e.unlock(n, first)
	l, err := e.c.Notices(ctx, other)
	require.NoError(t, err)
	require.Equal(t, &machine.Notices{Granted: []machine.Ino{n}}, l)
	test, err := e.c.TestLock(ctx, n, first)
	require.NoError(t, err)
	require.Equal(t, second, test.Holder, "it was granted in the command that made room")
	require.True(t, e.lock(n, second, true).Granted)
	l, err = e.c.Notices(ctx, other)
	require.NoError(t, err)
	require.Empty(t, l.Granted)

	// An interrupted wait ends; one that has come to its end meanwhile is a lock.
	r, err := e.c.SetLock(ctx, &machine.SetLock{Ino: n, Lock: third, Unlock: true, Wait: true})
	require.NoError(t, err)
	require.True(t, r.Left)
	r, err = e.c.SetLock(ctx, &machine.SetLock{Ino: n, Lock: second, Unlock: true, Wait: true})
	require.NoError(t, err)
	require.False(t, r.Left)
	e.unlock(n, second)
	e.audit()
	require.True(t, e.lock(n, first, false).Granted)
}

// Who asks what is in the way learns of the lowest lock, whichever was taken first.
func TestLowestLockIsNamed(t *testing.T) {
	e := newEnv(t)
	n := e.file("f")
	l := machine.Lock{Session: e.first, Owner: 1, Kind: machine.LockPOSIX, Write: true}
	for _, at := range []uint64{20, 10, 30} {
		l.Start, l.End = at, at+5
		require.True(t, e.lock(n, l, false).Granted)
	}
	r, err := e.c.TestLock(ctx, n, machine.Lock{Session: e.first, Owner: 2, Kind: machine.LockPOSIX, End: machine.LockEnd})
	require.NoError(t, err)
	require.Equal(t, uint64(10), r.Holder.Start)
}

func TestDeadlock(t *testing.T) {
	e := newEnv(t)
	a, b, c := e.file("a"), e.file("b"), e.file("c")
	owner := func(n uint64, kind machine.LockKind) machine.Lock {
		return machine.Lock{Session: e.first, Owner: n, Kind: kind, Write: true, End: 1}
	}
	for i, n := range []machine.Ino{a, b, c} {
		require.True(t, e.lock(n, owner(uint64(i), machine.LockPOSIX), true).Granted)
	}
	require.False(t, e.lock(b, owner(0, machine.LockPOSIX), true).Granted)
	require.False(t, e.lock(c, owner(1, machine.LockPOSIX), true).Granted)
	x := &machine.SetLock{Ino: a, Lock: owner(2, machine.LockPOSIX), Wait: true}
	_, err := e.c.SetLock(ctx, x)
	requireFails(t, err, store.KindConflict, machine.ReasonDeadlock)
	x.Wait = false
	r, err := e.c.SetLock(ctx, x)
	require.NoError(t, err, "who does not wait closes no circle")
	require.False(t, r.Granted)
	require.False(t, e.lock(a, owner(2, machine.LockOFD), true).Granted, "nobody answers for locks of open files")
	e.audit()
}

// Two readers who both want to write do not wait for each other: who changes an
// flock gives it up first.
func TestChangedFlocks(t *testing.T) {
	e := newEnv(t)
	n := e.file("f")
	one, two := machine.Lock{Session: e.first, Owner: 1, Kind: machine.LockFlock}, machine.Lock{Session: e.first, Owner: 2, Kind: machine.LockFlock}
	require.True(t, e.lock(n, one, true).Granted)
	require.True(t, e.lock(n, two, true).Granted)
	one.Write, two.Write = true, true
	require.False(t, e.lock(n, one, true).Granted)
	require.True(t, e.lock(n, two, true).Granted)
	require.True(t, e.lock(n, machine.Lock{Session: e.first, Owner: 3, Kind: machine.LockPOSIX, Write: true}, false).Granted, "record locks know no flocks")
	e.unlock(n, two)
	require.True(t, e.lock(n, one, true).Granted)
	e.audit()
}

func TestTooManyLocks(t *testing.T) {
	e := newEnv(t)
	n := e.file("f")
	l := machine.Lock{Session: e.first, Kind: machine.LockPOSIX, Write: true}
	for i := range uint64(machine.MaxLocks) {
		l.Start, l.End = 2*i, 2*i
		require.True(t, e.lock(n, l, false).Granted)
	}
	l.Start, l.End = 2*machine.MaxLocks, 2*machine.MaxLocks
	_, err := e.c.SetLock(ctx, &machine.SetLock{Ino: n, Lock: l})
	requireFails(t, err, store.KindTooLarge, machine.ReasonLocks)
	l.Start = 0
	require.True(t, e.lock(n, l, false).Granted)
	e.inspect(func(v view) error {
		r, err := v.locks(n)
		require.Len(t, r.held, 1)
		return err
	})
}
