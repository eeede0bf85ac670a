package fsm

import (
	"context"
	"fmt"
	"math/rand/v2"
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

// trackedTasks answer after a delay, or report silence then.
type trackedTasks struct {
	store.UntrackedTasks
	delay   time.Duration
	silent  bool
	last    atomic.Uint64
	running sync.Map
}

func (t *trackedTasks) Begin() uint64 {
	task := t.last.Add(1)
	t.running.Store(task, true)
	return task
}

func (t *trackedTasks) End(task uint64) { t.running.Delete(task) }

func (t *trackedTasks) State(ctx context.Context, task uint64) store.TaskState {
	if retry.Sleep(ctx, t.delay) != nil || t.silent {
		return store.TaskSilent
	}
	if _, running := t.running.Load(task); running {
		return store.TaskRunning
	}
	return store.TaskEnded
}

func TestAbandonedIntentEndsAtOnce(t *testing.T) {
	for last, died := 0, true; died; last++ {
		inRanges(t, func(t *testing.T, e *ranged) {
			tasks := &trackedTasks{}
			e.host.tasks = tasks
			e.make(e.a, "file", machine.TypeFile, 0o666)
			e.host.steps, died = 0, false
			e.host.step = func(n int) error {
				died = n > last
				if died {
					return &store.Error{Kind: store.KindTimeout}
				}
				return nil
			}
			err := e.move(e.a, "file", e.b)
			e.host.step = nil

			began := time.Now()
			require.Equal(t, err == nil, len(e.names(e.b)) == 1, "%v", err)
			require.Equal(t, err == nil, len(e.names(e.a)) == 0, "%v", err)
			e.make(e.a, "after", machine.TypeFile, 0o666)
			e.make(e.b, "after", machine.TypeFile, 0o666)
			require.Less(t, time.Since(began), 500*time.Millisecond, "after step %d", last)
			for task := range tasks.running.Range {
				require.Fail(t, "a task was not ended", "%d", task)
			}
			time.Sleep(time.Minute)
			e.announce(e.first)
			e.reap()
		})
	}
}

// An answer that takes longer than the attempt does not delay the waiter.
func TestWaiterLeavesARunningAttemptAlone(t *testing.T) {
	for _, delay := range []time.Duration{0, 2500 * time.Millisecond} {
		inRanges(t, func(t *testing.T, e *ranged) {
			e.host.tasks = &trackedTasks{delay: delay}
			for _, name := range []string{"warm", "alone", "file"} {
				e.make(e.a, name, machine.TypeFile, 0o666)
			}
			require.NoError(t, e.move(e.a, "warm", e.b))
			e.host.steps = 0
			require.NoError(t, e.move(e.a, "alone", e.b))
			undisturbed := e.host.steps

			var waiter sync.WaitGroup
			e.host.steps = 0
			e.host.step = func(n int) error {
				if n == undisturbed-2 { // the commit
					waiter.Go(func() {
						began := time.Now()
						_, err := e.c.Lookup(ctx, &machine.Caller{}, e.b, "file")
						assert.NoError(t, err)
						assert.InDelta(t, 2.05, time.Since(began).Seconds(), 0.06)
					})
					time.Sleep(2 * time.Second)
				}
				return nil
			}
			require.NoError(t, e.move(e.a, "file", e.b))
			waiter.Wait()
			require.Equal(t, undisturbed, e.host.steps, "nothing is aborted or repeated")
		})
	}
}

func TestAbandonedReservationEndsAtOnce(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		e.host.tasks = &trackedTasks{}
		from := e.make(e.a, "from", machine.TypeFile, 0o666)
		require.NoError(t, e.put(from, 0, "text"))
		var to []machine.Ino
		for i := range 8 {
			to = append(to, e.make(e.b, fmt.Sprint(i), machine.TypeFile, 0o666))
		}
		copyTo := func(i int) {
			assert.NoError(t, e.c.Do(ctx, to[i], machine.OpCopy, &machine.Copy{Caller: e.as(0), From: from, To: to[i], Len: 4}, &machine.Copied{}))
		}
		var reservations atomic.Int64
		var lossy atomic.Bool
		lossy.Store(true)
		e.host.sending = func(_ context.Context, _, cmd []byte) error {
			if reserves(cmd) && lossy.Load() && reservations.Add(1) > 1 {
				return &store.Error{Kind: store.KindTimeout}
			}
			return nil
		}
		stop := e.crowd(100*time.Millisecond, copyTo)
		_, err := e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(0), Ino: from, Set: machine.SetMode, Mode: 0o644})
		require.NoError(t, err)
		require.Greater(t, reservations.Load(), int64(1), "the removal was lost")
		lossy.Store(false)

		began := time.Now()
		stop()
		copyTo(0)
		require.Less(t, time.Since(began), 3*time.Second)
	})
}

func isCommit(cmd []byte) bool {
	const opCommit = 3
	return intent.Owns(cmd) && cmd[2] == opCommit
}

// abandon runs a command whose coordinator dies with all its locks, before the commit.
func (e *ranged) abandon(command func() error) {
	dead := false
	e.host.sending = func(_ context.Context, _, cmd []byte) error {
		dead = dead || isCommit(cmd)
		if dead {
			return &store.Error{Kind: store.KindTimeout}
		}
		return nil
	}
	require.Error(e.t, command())
	require.True(e.t, dead)
	e.host.sending = nil
}

func TestManyAbandonedIntentsEndAtOnce(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		e.host.tasks = &trackedTasks{}
		from := e.make(e.a, "from", machine.TypeFile, 0o666)
		require.NoError(t, e.put(from, 0, "text"))
		var copies []machine.Ino
		for i := range 32 {
			copies = append(copies, e.make(e.b, fmt.Sprint(i), machine.TypeFile, 0o666))
		}
		for _, to := range copies {
			e.abandon(func() error {
				return e.c.Do(ctx, to, machine.OpCopy, &machine.Copy{Caller: e.as(0), From: from, To: to, Len: 4}, &machine.Copied{})
			})
		}
		_, err := e.c.SetAttr(within(t, 500*time.Millisecond), &machine.SetAttr{Caller: e.as(0), Ino: from, Set: machine.SetMode, Mode: 0o644})
		require.NoError(t, err)
		time.Sleep(time.Minute)
		e.announce(e.first)
		e.reap()
	})
}

// linksInA gives one file of a third range a name in a for each waiter. Renames of these names meet each
// other's locks between two meetings with any other lock.
func (e *ranged) linksInA(waiters int) (names []string) {
	shared := e.make(e.deep(machine.Root, "c"), "shared", machine.TypeFile, 0o666)
	for i := range waiters {
		names = append(names, fmt.Sprint(i))
		_, err := e.c.Link(ctx, &machine.Link{Caller: e.as(0), Ino: shared, Dir: e.a, Name: names[i]})
		require.NoError(e.t, err)
	}
	return names
}

func (e *ranged) moveAllToB(ctx context.Context, names []string) {
	var renames sync.WaitGroup
	for _, name := range names {
		renames.Go(func() {
			_, err := e.c.Rename(ctx, &machine.Rename{Caller: e.as(0), Dir: e.a, Name: name, ToDir: e.b, ToName: name})
			assert.NoError(e.t, err)
		})
	}
	renames.Wait()
}

func roundTrip() { time.Sleep(2*time.Millisecond + rand.N(2*time.Millisecond)) }

func TestCrowdGetsPastAnAbandonedIntent(t *testing.T) {
	for name, c := range map[string]struct {
		tasks store.Tasks
		limit time.Duration
	}{
		"crashed": {&trackedTasks{}, 2 * time.Second},
		"silent":  {&trackedTasks{delay: time.Second, silent: true}, 6 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inRanges(t, func(t *testing.T, e *ranged) {
				e.host.tasks = c.tasks
				names := e.linksInA(16)
				e.make(e.a, "victim", machine.TypeFile, 0o666)
				e.abandon(func() error { return e.move(e.a, "victim", e.b) })
				time.Sleep(time.Second)
				e.host.sending = func(context.Context, []byte, []byte) error {
					roundTrip()
					return nil
				}
				e.moveAllToB(within(t, c.limit), names)
				time.Sleep(time.Minute)
				e.announce(e.first)
				e.reap()
			})
		})
	}
}

// skippedCleanups are the tasks of a node that stops after each reply.
type skippedCleanups struct {
	store.UntrackedTasks
	count int
}

func (s *skippedCleanups) Background(context.Context, func(context.Context)) { s.count++ }

func TestDecisionThatIsLeftDelaysNothingAndIsSwept(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		n := e.make(e.a, "file", machine.TypeFile, 0o666)
		e.writeText(n, 0, "text")
		skipped := &skippedCleanups{}
		e.host.tasks = skipped
		began := time.Now()
		require.NoError(t, e.move(e.a, "file", e.b))
		require.NoError(t, e.move(e.b, "file", e.a))
		require.Equal(t, 2, skipped.count)
		require.Zero(t, time.Since(began))

		e.host.tasks = nil
		time.Sleep(time.Minute)
		e.announce(e.first)
		e.reap()
		require.Equal(t, []string{"file"}, e.names(e.a), "the sweep applied a decision again")
		require.Empty(t, e.names(e.b))
	})
}
