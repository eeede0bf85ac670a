package mount

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// chmodTakes changes an inode through a mount, and returns how long that took.
func (e *env) chmodTakes(fs *FS, n machine.Ino) time.Duration {
	began := time.Now()
	_, err := fs.SetAttr(ctx, &machine.SetAttr{Ino: n, Set: machine.SetMode, Mode: 0o600})
	require.NoError(e.t, err)
	return time.Since(began)
}

// requireLocked checks that a mount's flock is still in the way of another mount.
func (e *env) requireLocked(other *FS, n machine.Ino) {
	r, err := other.TestLock(ctx, n, flock(n, 1, false).Lock)
	require.NoError(e.t, err)
	require.False(e.t, r.Granted, "the lock is lost")
}

func TestRecallsOfForgottenLeasesAreAnswered(t *testing.T) {
	for name, c := range map[string]struct {
		forget func(fs *FS)
		within time.Duration
	}{
		"removed": {func(fs *FS) {
			fs.leases.Lock()
			defer fs.leases.Unlock()
			for no := range fs.leases.known {
				fs.leases.dropOneLocked(no)
			}
		}, time.Second},
		"unknown outcome": {func(fs *FS) { fs.leases.doubt(fs.Session()) }, time.Second},
		"lost track":      {func(fs *FS) { fs.leases.forget() }, 6 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, e *env) {
				a, b := e.mount(), e.mount()
				db, log := e.create(b, "db", 0), e.create(b, "log", 0)
				require.NoError(t, a.SetLock(ctx, flock(db.n.no, 1, false)))
				e.known(a, log.n.no)
				c.forget(a)
				time.Sleep(11 * time.Second)
				require.Less(t, e.chmodTakes(b, log.n.no), c.within)
				e.requireLocked(b, db.n.no)
				e.done(db)
				e.done(log)
			})
		})
	}
}

// A mount that has removed a file which is open elsewhere gives its lease back by itself.
func TestLeasesOnRemovedFilesAreReturned(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		a, b := e.mount(), e.mount()
		log := e.create(b, "log", 0)
		require.NoError(t, log.Sync(ctx))
		for _, name := range []string{"1", "2", "3", "4", "5", "6"} {
			e.done(e.create(a, name, 0))
			e.known(a, machine.Root)
		}
		e.known(a, log.n.no)
		_, err := a.Lookup(ctx, &machine.Caller{}, machine.Root, "log")
		require.NoError(t, err)
		queued := a.behind.count()
		_, err = a.Remove(ctx, &machine.Remove{Dir: machine.Root, Name: "log"})
		require.NoError(t, err)
		require.Greater(t, a.behind.count(), queued, "the directory was delegated")

		time.Sleep(3 * sweepEvery)
		h, err := a.rows.Holdings(ctx, a.Session())
		require.NoError(t, err)
		require.Zero(t, h.Leased)
		require.False(t, a.leases.any())
		e.done(log)
	})
}

// A mount that renews its session and cannot answer recalls loses the lease, and nothing else.
func TestOverdueRecallEndsNoSession(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var w wire
		noYields := func(f *memstore.Faulty) {
			w.faults(f)
			f.BeforeDo = func(ctx context.Context, key, cmd []byte) error {
				if _, op := machine.OpenMessage(cmd); op == machine.OpYield {
					return f.BeforeAsk(ctx, key, cmd)
				}
				return nil
			}
		}
		a, b := e.mount(noYields), e.mount()
		db, log := e.create(b, "db", 0), e.create(b, "log", 0)
		require.NoError(t, a.SetLock(ctx, flock(db.n.no, 1, false)))
		e.known(a, log.n.no)
		time.Sleep(5 * time.Second)
		w.cut(false, true)
		time.Sleep(5 * time.Second) // the question that was under way has ended
		require.InDelta(t, 15, e.chmodTakes(b, log.n.no).Seconds(), 1)
		e.requireLocked(b, db.n.no)

		w.cut(false, false)
		for range 20 {
			attr, err := a.Attr(ctx, log.n.no)
			require.NoError(t, err)
			require.EqualValues(t, 0o600, attr.Mode)
			time.Sleep(100 * time.Millisecond)
		}
		e.done(db)
		e.done(log)
	})
}

// A delegation does not lapse, so a mount must return it even if it cannot poll for recalls.
func TestDelegationIsReturnedWhileQueriesFail(t *testing.T) {
	for name, forget := range map[string]func(*FS){
		"known":           func(*FS) {},
		"unknown outcome": func(fs *FS) { fs.leases.doubt(fs.Session()) },
		"lost track":      func(fs *FS) { fs.leases.forget() },
	} {
		t.Run(name, func(t *testing.T) { testDelegationIsReturned(t, forget) })
	}
}

func testDelegationIsReturned(t *testing.T, forget func(*FS)) {
	bubble(t, func(t *testing.T, e *env) {
		var w wire
		a, b := e.mount(w.faults), e.mount()
		db := e.create(b, "db", 0)
		defer e.done(db)
		require.NoError(t, a.SetLock(ctx, flock(db.n.no, 1, false)))
		for _, name := range []string{"1", "2", "3", "4", "5", "6"} {
			e.done(e.create(a, name, 0))
			e.known(a, machine.Root)
		}
		_, err := a.Lookup(ctx, &machine.Caller{}, machine.Root, "last")
		requireFails(t, err, store.KindNotFound, machine.ReasonName)
		w.cut(false, true)
		defer w.cut(false, false)
		time.Sleep(4 * time.Second) // the long poll has ended
		queued := a.behind.count()
		e.done(e.create(a, "last", 0))
		require.Greater(t, a.behind.count(), queued, "the directory was delegated")
		forget(a)

		limited, cancel := context.WithTimeout(ctx, a.cfg.Lease)
		defer cancel()
		_, err = b.Lookup(limited, &machine.Caller{}, machine.Root, "last")
		require.NoError(t, err)
		e.requireLocked(b, db.n.no)
	})
}

func TestUnlinkedFilesSurviveAPartition(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var w wire
		a, b := e.mount(w.faults), e.mount()
		f, session := e.create(a, "scratch", 0), a.Session()
		e.write(f, 0, []byte("hours of work"))
		require.NoError(t, f.Sync(ctx))
		_, err := a.Remove(ctx, &machine.Remove{Dir: machine.Root, Name: "scratch"})
		require.NoError(t, err)
		time.Sleep(time.Second)
		w.cut(true, true)
		time.Sleep(10 * time.Minute)
		w.cut(false, false)
		time.Sleep(time.Minute)
		require.NotEqual(t, session, a.Session())
		require.Equal(t, "hours of work", string(e.read(f, 0, 99)))

		e.done(f)
		time.Sleep(time.Minute)
		_, err = b.Attr(ctx, f.n.no)
		require.Equal(t, machine.ReasonStale, store.ReasonOf(err))
	})
}

// A reader that always wants more leases delays a recall by one command, however slow the cluster is.
func TestRecallsAreAnsweredBetweenRequestsForLeases(t *testing.T) {
	const leaseTakes = 2 * batchEvery
	bubble(t, func(t *testing.T, e *env) {
		slowLeases := func(f *memstore.Faulty) {
			f.BeforeDo = func(_ context.Context, _, cmd []byte) error {
				if _, op := machine.OpenMessage(cmd); op == machine.OpLease {
					time.Sleep(leaseTakes)
				}
				return nil
			}
		}
		a, b := e.mount(slowLeases), e.mount()
		log := e.create(b, "log", 0)
		defer e.done(log)
		var dirs []machine.Ino
		for i := range 60 {
			dirs = append(dirs, e.mkdirIn(b, machine.Root, fmt.Sprint(i)))
			time.Sleep(3 * sweepEvery) // b keeps no delegation
		}
		e.known(a, log.n.no)

		var reader sync.WaitGroup
		defer reader.Wait()
		reader.Go(func() {
			for _, dir := range dirs {
				for range patience {
					_, err := a.Attr(ctx, dir)
					assert.NoError(t, err)
				}
				time.Sleep(batchEvery / 2)
			}
		})
		time.Sleep(2 * leaseTakes)
		took := e.chmodTakes(b, log.n.no)
		require.Positive(t, took, "there was a lease to recall")
		require.Less(t, took, leaseTakes+time.Second)
	})
}

func TestRecallsAreAnsweredBetweenRequestsForDelegations(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var delegations atomic.Int32
		slowDelegations := func(f *memstore.Faulty) {
			f.BeforeDo = func(_ context.Context, _, cmd []byte) error {
				if _, op := machine.OpenMessage(cmd); op == machine.OpDelegate {
					delegations.Add(1)
					time.Sleep(time.Second)
				}
				return nil
			}
		}
		a, b := e.mount(slowDelegations), e.mount()
		log := e.create(b, "log", 0)
		defer e.done(log)
		var dirs []machine.Ino
		for i := range 10 {
			dirs = append(dirs, e.mkdirIn(b, machine.Root, fmt.Sprint(i)))
			time.Sleep(3 * sweepEvery) // b keeps no delegation
		}
		for _, n := range append(dirs, log.n.no) {
			e.known(a, n)
		}
		for _, dir := range dirs {
			for i := range borrowAfter {
				e.mkdirIn(a, dir, fmt.Sprint(i))
			}
		}
		time.Sleep(1500 * time.Millisecond)
		took := e.chmodTakes(b, log.n.no)
		require.Positive(t, took, "there was a lease to recall")
		require.Less(t, took, 2*time.Second)
		time.Sleep(time.Minute)
		require.EqualValues(t, len(dirs), delegations.Load())
	})
}

func TestRefusedDelegationIsNotRequestedForEachChange(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var requests atomic.Int32
		a := e.mount(func(f *memstore.Faulty) {
			f.BeforeDo = func(_ context.Context, _, cmd []byte) error {
				if _, op := machine.OpenMessage(cmd); op != machine.OpDelegate {
					time.Sleep(time.Millisecond)
					return nil
				}
				requests.Add(1)
				time.Sleep(2 * time.Millisecond)
				return store.Errorf(store.KindNoSpace, "delegate", "refused")
			}
		})
		e.known(a, machine.Root)
		for i := range 1000 {
			e.mkdirIn(a, machine.Root, fmt.Sprint(i))
		}
		require.Positive(t, requests.Load())
		require.Less(t, requests.Load(), int32(100))
	})
}
