package fsm

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/intent"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// atEachPace runs a test with fast and with slow steps of the intent protocol.
func atEachPace(t *testing.T, f func(t *testing.T, e *ranged, step time.Duration)) {
	for _, step := range []time.Duration{100 * time.Millisecond, time.Second} {
		t.Run(step.String(), func(t *testing.T) {
			inRanges(t, func(t *testing.T, e *ranged) { f(t, e, step) })
		})
	}
}

// crowd slows the steps down, and has eight staggered clients repeat a request until stop is called.
func (e *ranged) crowd(step time.Duration, request func(client int)) (stop func()) {
	e.host.step = func(int) error {
		time.Sleep(step)
		return nil
	}
	var stopped atomic.Bool
	var clients sync.WaitGroup
	for i := range 8 {
		clients.Go(func() {
			for !stopped.Load() {
				request(i)
				time.Sleep(time.Millisecond)
			}
		})
		time.Sleep(step * 3 / 8)
	}
	return func() {
		stopped.Store(true)
		clients.Wait()
	}
}

// contested returns a session that holds a lock in another range, and a function that tries to take that.
func (e *ranged) contested() (machine.SessionID, func(int)) {
	holder, n := e.session("holder"), e.make(e.a, "file", machine.TypeFile, 0o666)
	require.True(e.t, e.lock(n, machine.Lock{Session: holder, Kind: machine.LockOFD, Write: true, End: 9}, false).Granted)
	return holder, func(int) {
		l, err := e.c.SetLock(ctx, &machine.SetLock{Ino: n, Lock: machine.Lock{Session: e.first, Kind: machine.LockOFD, Write: true, End: 9}})
		assert.NoError(e.t, err)
		assert.False(e.t, l.Granted, "the holder was evicted")
	}
}

// reserves reports whether a command is a reservation of package intent.
func reserves(cmd []byte) bool {
	const opReserve = 7
	return intent.Owns(cmd) && cmd[2] == opReserve
}

func within(t *testing.T, limit time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(ctx, limit)
	t.Cleanup(cancel)
	return ctx
}

func TestRenewalsDoNotWaitForReadersOfTheSession(t *testing.T) {
	atEachPace(t, func(t *testing.T, e *ranged, step time.Duration) {
		e.host.skew = map[string]time.Duration{string(e.a.Key()): time.Minute}
		e.host.sending = func(_ context.Context, _, cmd []byte) error {
			assert.False(t, reserves(cmd))
			return nil
		}
		holder, tryLock := e.contested()
		defer e.crowd(step, tryLock)()
		for range 6 {
			began := time.Now()
			_, err := e.c.KeepAlive(within(t, time.Minute), &machine.KeepAlive{Renew: machine.Renew{Session: holder}})
			require.NoError(t, err)
			require.Zero(t, time.Since(began))
			time.Sleep(5 * time.Second)
		}
	})
}

// After an outage every lease has run out, so the contenders do lock the session's row.
func TestOverdueRenewalComesBeforeContenders(t *testing.T) {
	atEachPace(t, func(t *testing.T, e *ranged, step time.Duration) {
		holder, tryLock := e.contested()
		time.Sleep(time.Minute)
		defer e.crowd(step, tryLock)()
		time.Sleep(step / 2)
		for range 4 {
			_, err := e.c.Renew(within(t, time.Minute), &machine.Renew{Session: holder})
			require.NoError(t, err)
			time.Sleep(5 * time.Second)
		}
	})
}

// A contender has read an expired session. Either the session's renewal succeeds or its eviction, never both.
func TestRenewalAtAnyStepOfAnEviction(t *testing.T) {
	for at := 1; at <= 8; at++ {
		inRanges(t, func(t *testing.T, e *ranged) {
			holder, tryLock := e.contested()
			time.Sleep(time.Minute)
			tryLock(0)
			time.Sleep(time.Minute)
			renewed := false
			e.host.steps = 0
			e.host.step = func(n int) error {
				if n == at {
					_, err := e.c.Renew(ctx, &machine.Renew{Session: holder})
					renewed = err == nil
				}
				return nil
			}
			granted := e.lock(e.a+1, machine.Lock{Session: e.first, Kind: machine.LockOFD, Write: true, End: 9}, false).Granted
			require.NotEqual(t, renewed, granted, "step %d", at)
		})
	}
}

func TestSessionThatEndsWhileItIsCopiedIsFenced(t *testing.T) {
	for at := 1; at <= 3; at++ {
		inRanges(t, func(t *testing.T, e *ranged) {
			s, n := e.session("other"), e.make(e.a, "file", machine.TypeFile, 0o666)
			e.host.steps = 0
			e.host.step = func(n int) error {
				if n == at {
					require.NoError(t, e.c.CloseSession(ctx, &machine.CloseSession{Session: s}))
				}
				return nil
			}
			_ = e.write(s, n, "x") // either outcome is right
			requireFails(t, e.write(s, n, "x"), store.KindPrecondition, machine.ReasonSession)
		})
	}
}

// stall has the range of b take no step of the intent protocol for a time.
func (e *ranged) stall(d time.Duration) {
	back := time.Now().Add(d)
	e.host.sending = func(ctx context.Context, key, cmd []byte) error {
		if intent.Owns(cmd) && machine.InoOf(key).Home() == e.b && time.Now().Before(back) {
			return retry.Sleep(ctx, time.Until(back))
		}
		return nil
	}
}

func TestRenewalDoesNotWaitForARecallWithoutAQuorum(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		holder, n := e.session("holder"), e.make(e.b, "file", machine.TypeFile, 0o666)
		e.protect(holder, 0)
		require.NoError(t, e.lease(holder, n, false))
		e.stall(time.Minute)
		var writer sync.WaitGroup
		defer writer.Wait()
		writer.Go(func() { assert.Equal(t, machine.ReasonRecall, store.ReasonOf(e.put(n, 0, "x"))) })
		time.Sleep(time.Second)
		began := time.Now()
		e.protect(holder, 0)
		require.Zero(t, time.Since(began))
	})
}

// A range loses its quorum while it evicts a silent session, and so keeps the filesystem's row locked.
func TestSessionLivesWhileItsRenewalWaits(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		n := e.make(e.b, "file", machine.TypeFile, 0o666)
		lock := machine.Lock{Session: e.session("silent"), Kind: machine.LockOFD, Write: true, End: 9}
		e.lock(n, lock, false)
		lock.Session = e.first
		time.Sleep(time.Minute)
		e.lock(n, lock, false)
		time.Sleep(time.Minute)
		holder, tryLock := e.contested()
		e.stall(time.Minute)
		var waiting sync.WaitGroup
		defer waiting.Wait()
		waiting.Go(func() { e.lock(n, lock, false) })
		time.Sleep(time.Second)
		waiting.Go(func() { e.renew(holder, 0) })
		for range 10 {
			time.Sleep(5 * time.Second)
			began := time.Now()
			tryLock(0)
			require.Zero(t, time.Since(began))
		}
	})
}

// Copies into another range keep overlapping read locks on their source.
func TestReadersStarveNoWriter(t *testing.T) {
	atEachPace(t, func(t *testing.T, e *ranged, step time.Duration) {
		holder, from := e.session("holder"), e.make(e.a, "from", machine.TypeFile, 0o666)
		require.NoError(t, e.put(from, 0, "text"))
		require.NoError(t, e.lease(holder, from, false))
		var to []machine.Ino
		for i := range 8 {
			to = append(to, e.make(e.b, fmt.Sprint(i), machine.TypeFile, 0o666))
			require.NoError(t, e.put(to[i], 0, "text"))
		}
		defer e.crowd(step, func(i int) {
			assert.NoError(t, e.c.Do(ctx, to[i], machine.OpCopy, &machine.Copy{Caller: e.as(0), From: from, FromOff: 0, To: to[i], ToOff: 0, Len: 4}, &machine.Copied{}))
		})()
		const lease = testLease * time.Millisecond
		require.NoError(t, e.c.Yield(within(t, lease), &machine.Yield{Session: holder, Inos: []machine.Ino{from}}), "from another range")
		time.Sleep(10 * step)
		_, err := e.c.SetAttr(within(t, lease), &machine.SetAttr{Caller: e.as(0), Ino: from, Set: machine.SetMode, Mode: 0o600})
		require.NoError(t, err, "in the range")

		reserved := 0
		e.host.mu.Lock()
		e.host.sending = func(_ context.Context, _, cmd []byte) error {
			if !reserves(cmd) {
				return nil
			}
			reserved++
			if reserved > 1 {
				return &store.Error{Kind: store.KindTimeout}
			}
			return nil
		}
		e.host.mu.Unlock()
		time.Sleep(10 * step)
		_, err = e.c.SetAttr(within(t, lease), &machine.SetAttr{Caller: e.as(0), Ino: from, Set: machine.SetMode, Mode: 0o644})
		require.NoError(t, err)
		err = e.c.Do(within(t, 2*lease), to[0], machine.OpCopy, &machine.Copy{Caller: e.as(0), From: from, FromOff: 0, To: to[0], ToOff: 0, Len: 4}, &machine.Copied{})
		require.NoError(t, err, "a reservation that is never removed expires")
	})
}

// The root's key has the lock waits and notices of all files, and moving a directory reads the root's inode.
func TestContestedFileDelaysNoOtherFile(t *testing.T) {
	for _, other := range []string{"lock", "rename"} {
		t.Run(other, func(t *testing.T) {
			atEachPace(t, func(t *testing.T, e *ranged, step time.Duration) {
				holder, waiter := e.session("holder"), e.session("waiter")
				busy, quiet := e.make(e.a, "busy", machine.TypeFile, 0o666), e.make(e.b, "quiet", machine.TypeFile, 0o666)
				for _, n := range []machine.Ino{busy, quiet} {
					require.True(t, e.lock(n, machine.Lock{Session: holder, Kind: machine.LockOFD, Write: true, End: 9}, false).Granted)
				}
				e.make(e.a, "dir", machine.TypeDir, 0o777)
				waitAndLeave := func(s machine.SessionID, n machine.Ino) {
					for _, leave := range []bool{false, true} {
						lock := machine.Lock{Session: s, Kind: machine.LockOFD, Write: true, End: 9}
						_, err := e.c.SetLock(ctx, &machine.SetLock{Ino: n, Lock: lock, Wait: true, Unlock: leave})
						assert.NoError(t, err)
						_, err = e.c.Renew(ctx, &machine.Renew{Session: holder})
						assert.NoError(t, err)
					}
				}
				otherWork := func() time.Duration {
					began := time.Now()
					if other == "lock" {
						waitAndLeave(e.first, quiet)
						return time.Since(began)
					}
					for _, dirs := range [][2]machine.Ino{{e.a, e.b}, {e.b, e.a}} {
						_, err := e.c.Rename(ctx, &machine.Rename{Caller: e.as(0), Dir: dirs[0], Name: "dir", ToDir: dirs[1], ToName: "dir"})
						require.NoError(t, err)
					}
					return time.Since(began)
				}
				waitAndLeave(waiter, busy)
				otherWork()
				e.crowd(step, func(int) {})() // only slows the steps down
				alone := otherWork()
				require.Positive(t, alone)

				defer e.crowd(step, func(client int) {
					if client == 0 && other == "rename" {
						_, err := e.c.Notices(ctx, waiter)
						assert.NoError(t, err)
						time.Sleep(step)
						return
					}
					waitAndLeave(waiter, busy)
				})()
				for range 20 {
					require.Equal(t, alone, otherWork())
				}
			})
		})
	}
}

// Each recall locks another row among the notices, so reserving the rows that were in the way is not enough.
func TestNewRowsStarveNoScan(t *testing.T) {
	atEachPace(t, func(t *testing.T, e *ranged, step time.Duration) {
		const files = 900
		holder := e.session("holder")
		e.protect(holder, 0)
		var inos []machine.Ino
		for i := range files {
			inos = append(inos, e.make(e.b, fmt.Sprint(i), machine.TypeFile, 0o666))
			require.NoError(t, e.lease(holder, inos[i], false))
		}
		leased := make(chan machine.Ino, files)
		for i, n := range inos {
			if i%3 == 0 { // these notices divide the scan into many short steps
				require.Equal(t, machine.ReasonRecall, store.ReasonOf(e.put(n, 0, "x")))
			} else {
				leased <- n
			}
		}
		close(leased)
		defer e.crowd(step, func(int) {
			if n, ok := <-leased; ok {
				assert.Equal(t, machine.ReasonRecall, store.ReasonOf(e.put(n, 0, "x")))
			}
		})()
		notices, err := e.c.Notices(within(t, testLease*time.Millisecond), holder)
		require.NoError(t, err)
		require.Greater(t, len(notices.Recalled), files/3)
		require.NotEmpty(t, leased, "the recalls were still going on")
	})
}

// Files arrive from another range while their directory is listed, so the rows that were fetched are often too few.
func TestArrivalsStarveNoListing(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		const files, before = 200, 100
		for i := range files {
			e.make(e.a, fmt.Sprint(i), machine.TypeFile, 0o666)
			for k := range 20 { // more than are read ahead
				e.make(e.a, fmt.Sprint(i, "-", k), machine.TypeFile, 0o666)
			}
		}
		moved := 0
		moveNext := func() {
			require.NoError(t, e.move(e.a, fmt.Sprint(moved), e.b))
			moved++
		}
		for range before {
			moveNext()
		}
		queries := e.during(func() {
			l, err := e.c.Entries(ctx, e.b, 0, files, true)
			require.NoError(t, err)
			require.Greater(t, len(l.List), before)
		}, func(query int) {
			if query%20 == 0 && moved < files {
				moveNext()
			}
		})
		require.Less(t, queries, 2*before, "each file needs about one read")
	})
}
