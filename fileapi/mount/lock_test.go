package mount

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func flock(n machine.Ino, owner uint64, wait bool) *machine.SetLock {
	return &machine.SetLock{Ino: n, Wait: wait, Lock: machine.Lock{Owner: owner, Kind: machine.LockFlock, Write: true, End: machine.LockEnd}}
}

func unlocked(x *machine.SetLock) *machine.SetLock {
	c := *x
	c.Unlock = true
	return &c
}

// What is written under a lock is seen by the next who has it.
func TestCountUnderALock(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		const each = 20
		done := make(chan struct{})
		for i := range 3 {
			fs := e.mount()
			go func() {
				defer func() { done <- struct{}{} }()
				f := e.create(fs, "count", 0)
				defer e.done(f)
				for range each {
					l := flock(f.n.no, uint64(i), true)
					require.NoError(t, fs.SetLock(ctx, l))
					b := append(e.read(f, 0, 1), 0)
					e.write(f, 0, []byte{b[0] + 1})
					require.NoError(t, fs.SetLock(ctx, unlocked(l)))
				}
			}()
		}
		for range 3 {
			<-done
		}
		require.Equal(t, []byte{3 * each}, e.content(e.mounts[0], "count"))
	})
}

func TestWhoGivesUpDoesNotHaveTheLock(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a, b := e.mount(), e.mount()
		f, g := e.create(a, "f", 0), e.create(b, "f", 0)
		l := flock(f.n.no, 1, true)
		require.NoError(t, a.SetLock(ctx, l))
		requireFails(t, b.SetLock(ctx, flock(f.n.no, 1, false)), store.KindConflict, ReasonLocked)
		limited, cancel := context.WithTimeout(ctx, 20*time.Second)
		defer cancel()
		require.ErrorIs(t, b.SetLock(limited, l), context.DeadlineExceeded)
		require.NoError(t, a.SetLock(ctx, unlocked(l)))
		r, err := a.TestLock(ctx, f.n.no, l.Lock)
		require.NoError(t, err)
		require.True(t, r.Granted, "nobody has it: %+v", r.Holder)
		e.done(f)
		e.done(g)
	})
}

// Two threads of a process share its record locks. What one takes while the other hears that it
// has unlocked everything is released when the process closes the file.
func TestLockTakenDuringAnUnlock(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var between func()
		a := e.mount(func(f *memstore.Faulty) {
			f.AfterDo = func(context.Context, []byte, []byte) error {
				if f := between; f != nil {
					between = nil
					f()
				}
				return nil
			}
		})
		f := e.create(a, "f", 0)
		l := &machine.SetLock{Ino: f.n.no, Lock: machine.Lock{Owner: 1, Kind: machine.LockPOSIX, Write: true, End: machine.LockEnd}}
		require.NoError(t, a.SetLock(ctx, l))
		synctest.Wait() // the mount's first report must not trigger the hook
		between = func() { require.NoError(t, a.SetLock(ctx, l)) }
		require.NoError(t, a.SetLock(ctx, unlocked(l)))
		require.NoError(t, f.Flush(ctx, 1))
		r, err := e.mount().TestLock(ctx, f.n.no, l.Lock)
		require.NoError(t, err)
		require.True(t, r.Granted, "%+v has it", r.Holder)
		e.done(f)
	})
}

// Closing any descriptor releases the record locks of its owner, and no others.
func TestFlushReleasesRecordLocks(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a, b := e.mount(), e.mount()
		f, g := e.create(a, "f", 0), e.create(b, "f", 0)
		for owner := range uint64(2) {
			require.NoError(t, a.SetLock(ctx, &machine.SetLock{Ino: f.n.no, Lock: machine.Lock{
				Owner: owner, Kind: machine.LockPOSIX, Write: true, Start: owner * 10, End: owner*10 + 9,
			}}))
		}
		require.NoError(t, f.Flush(ctx, 0))
		for owner, free := range []bool{true, false} {
			r, err := b.TestLock(ctx, f.n.no, machine.Lock{Owner: 7, Kind: machine.LockPOSIX, Start: uint64(owner) * 10, End: uint64(owner) * 10})
			require.NoError(t, err)
			require.Equal(t, free, r.Granted)
		}
		e.done(f)
		e.done(g)
	})
}

// A mount that is cut off loses its locks to whoever wants them. What it has written under
// them and not committed does not get into the file, and it cannot read on as if it had
// them; other files it does not lose.
func TestLostLocks(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var away atomic.Bool
		cut := func(ctx context.Context) error {
			if away.Load() {
				return store.Errorf(store.KindUnavailable, "test", "cut off")
			}
			return nil
		}
		a := e.mount(func(f *memstore.Faulty) {
			f.BeforeDo = func(ctx context.Context, _, _ []byte) error { return cut(ctx) }
		})
		b := e.mount()
		f, other := e.create(a, "f", 0), e.create(a, "other", 0)
		l := flock(f.n.no, 1, true)
		require.NoError(t, a.SetLock(ctx, l))
		away.Store(true)
		e.write(f, 0, []byte("late"))
		e.write(other, 0, []byte("kept"))

		g := e.create(b, "f", 0)
		require.NoError(t, b.SetLock(ctx, l))
		e.write(g, 0, []byte("right"))
		require.NoError(t, g.Sync(ctx))
		limited, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		_, err := f.Read(limited, make([]byte, 9), 0)
		require.ErrorIs(t, err, context.DeadlineExceeded, "it knows that it may have lost the lock")

		away.Store(false)
		_, err = f.Read(ctx, make([]byte, 9), 0)
		requireFails(t, err, store.KindPrecondition, ReasonLost)
		requireFails(t, f.Sync(ctx), store.KindPrecondition, ReasonLost)
		_, err = f.Write(ctx, []byte("late"), 0)
		requireFails(t, err, store.KindPrecondition, ReasonLost)
		require.NoError(t, f.Close())
		e.done(other)
		require.Equal(t, "right", string(e.content(a, "f")), "opened again, it is as good as new")
		require.Equal(t, "kept", string(e.content(b, "other")))
		e.done(g)
	})
}

// Threads of a process that wait for the same lock share one entry in its queue.
func TestTwoThreadsGiveUpOnOneLock(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a, b := e.mount(), e.mount()
		f, g := e.create(a, "f", 0), e.create(b, "f", 0)
		require.NoError(t, a.SetLock(ctx, flock(f.n.no, 1, false)))
		limited, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		results := make(chan error)
		for range 2 {
			go func() { results <- b.SetLock(limited, flock(f.n.no, 1, true)) }()
		}
		require.ErrorIs(t, <-results, context.DeadlineExceeded)
		require.ErrorIs(t, <-results, context.DeadlineExceeded)
		e.done(f)
		e.done(g)
	})
}
