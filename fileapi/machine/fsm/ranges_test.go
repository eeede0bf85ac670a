package fsm

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/intent"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// ranged is a filesystem whose directories a and b are each in a range of their own.
type ranged struct {
	*env
	a, b machine.Ino
	host *rangeHost
}

// rangeHost is the machine, with a clock for each range and a hook before each step of a coordinator.
type rangeHost struct {
	Machine
	mu    sync.Mutex
	skew  map[string]time.Duration // by the start of a range
	steps int                      // of the intent protocol
	step  func(n int) error        // may be nil; with an error the coordinator is dead
	asked func()                   // before each query; may be nil
	tasks store.Tasks              // in place of the store's; may be nil
	// sending is called before any command is sent, and may be nil.
	sending func(ctx context.Context, key, cmd []byte) error
}

func (h *rangeHost) Ask(ctx context.Context, call store.Call, query []byte) ([]byte, error) {
	if h.asked != nil {
		h.asked()
	}
	call.Tasks = cmp.Or(h.tasks, call.Tasks)
	return h.Machine.Ask(ctx, call, query)
}

func (h *rangeHost) Apply(tx store.Txn, at store.Time, cmd []byte) ([]byte, error) {
	if len(cmd) > 1<<20 {
		return nil, store.Errorf(store.KindTooLarge, "propose", "%d bytes", len(cmd))
	}
	return h.Machine.Apply(tx, at+store.Time(h.skew[string(tx.RangeStart())].Milliseconds()), cmd)
}

func (h *rangeHost) Do(ctx context.Context, call store.Call, cmd []byte) ([]byte, error) {
	send := call.Send
	call.Send = func(ctx context.Context, key, msg []byte) ([]byte, error) {
		h.mu.Lock()
		sending := h.sending
		h.mu.Unlock()
		if sending != nil {
			if err := sending(ctx, key, msg); err != nil {
				return nil, err
			}
		}
		if intent.Owns(msg) {
			h.mu.Lock()
			h.steps++
			n, step := h.steps, h.step
			h.mu.Unlock()
			if step != nil {
				if err := step(n); err != nil {
					return nil, err
				}
			}
		}
		return send(ctx, key, msg)
	}
	call.Tasks = cmp.Or(h.tasks, call.Tasks)
	return h.Machine.Do(ctx, call, cmd)
}

// inRanges runs a test in its own time.
func inRanges(t *testing.T, f func(t *testing.T, e *ranged)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(26 * 366 * 24 * time.Hour) // no blob is from before 2020
		e := &ranged{env: &env{t: t, ns: store.MakeNS(store.KindFile, 7), blobs: map[store.BlobID][]byte{}}, host: &rangeHost{}}
		e.s = memstore.New(e.host)
		e.c = machine.NewClient(e.s, e.ns)
		_, err := e.c.Format(ctx, &machine.Format{Mode: 0o777})
		require.NoError(t, err)
		require.NoError(t, e.c.Divide(ctx))
		e.first = e.session("host")
		e.a, e.b = e.make(machine.Root, "a", machine.TypeDir, 0o777), e.make(machine.Root, "b", machine.TypeDir, 0o777)
		require.NotEqual(t, e.a, e.b)
		for _, dir := range []machine.Ino{e.a, e.b} {
			require.Zero(t, dir%machine.RegionSize, "a directory at the top begins a region")
			e.s.Split(e.ns, dir.Key())
		}
		f(t, e)
		e.audit()
	})
}

// deep makes a directory whose subdirectories stay in its region, and gives that a range.
func (e *ranged) deep(parent machine.Ino, name string) machine.Ino {
	dir := e.make(parent, name, machine.TypeDir, 0o777)
	e.s.Split(e.ns, (dir &^ (machine.RegionSize - 1)).Key())
	return dir
}

func (e *ranged) move(dir machine.Ino, name string, to machine.Ino) error {
	_, err := e.c.Rename(ctx, &machine.Rename{Caller: e.as(0), Dir: dir, Name: name, ToDir: to, ToName: name})
	return err
}

func (e *ranged) put(n machine.Ino, off uint64, text string) error {
	_, err := e.c.Write(ctx, &machine.Write{Caller: e.as(0), Ino: n, Slices: []machine.Slice{{Off: off, Data: []byte(text)}}})
	return err
}

func (e *ranged) used(dir machine.Ino) machine.Usage {
	s, err := e.c.Space(ctx, dir)
	require.NoError(e.t, err)
	return s.Used
}

// announce renews a session that has announced all that it has open.
func (e *ranged) announce(s machine.SessionID) {
	time.Sleep(time.Second)
	e.renew(s, e.renew(s, 0).Now)
}

func TestWorkInsideASubtreeNeedsNoIntent(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		work := e.deep(e.a, "work")
		_, err := e.c.TakeSnapshot(ctx, &machine.TakeSnapshot{Name: "s"})
		require.NoError(t, err)
		for round := range 2 { // the first takes copies
			e.host.steps = 0
			dir := e.make(work, fmt.Sprint(round), machine.TypeDir, 0o777)
			n := e.make(dir, "file", machine.TypeFile, 0o666)
			e.writeText(n, 0, "in a blob")
			require.NoError(t, e.put(n, 9, "inline"))
			require.NoError(t, e.lease(e.first, n, false))
			require.True(t, e.lock(n, machine.Lock{Session: e.first, Kind: machine.LockPOSIX, Write: true, End: 9}, false).Granted)
			_, err := e.c.Delegate(ctx, &machine.Delegate{Caller: e.as(0), Dir: dir})
			require.NoError(t, err)
			_, err = e.c.Link(ctx, &machine.Link{Caller: e.as(0), Ino: n, Dir: dir, Name: "link"})
			require.NoError(t, err)
			require.NoError(t, e.move(dir, "file", work))
			require.NoError(t, e.remove(work, "file", false))
			require.NoError(t, e.remove(dir, "link", false))
		}
		require.Zero(t, e.host.steps)
	})
}

// Each query of a coordinator is a round trip, and they follow each other.
func TestQueriesOfCommandsAcrossRanges(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		e.make(e.a, "moved", machine.TypeFile, 0o666)
		e.make(e.b, "other", machine.TypeFile, 0o666)
		_, tryLock := e.contested()
		tryLock(0)
		count := func(command func()) int { return e.during(command, func(int) {}) }
		assert.LessOrEqual(t, count(func() { tryLock(0) }), 4, "a lock that is taken")
		assert.LessOrEqual(t, count(func() { require.NoError(t, e.move(e.a, "moved", e.b)) }), 7, "a rename")
		e.make(e.a, "moved", machine.TypeFile, 0o666)
		assert.LessOrEqual(t, count(func() { require.NoError(t, e.move(e.a, "moved", e.b)) }), 7, "the first replacement in a range")
		assert.LessOrEqual(t, count(func() { require.NoError(t, e.remove(e.b, "moved", false)) }), 7, "the first removal in a range")
		e.make(e.a, "up", machine.TypeFile, 0o666)
		assert.LessOrEqual(t, count(func() { require.NoError(t, e.move(e.a, "up", machine.Root)) }), 5, "a rename into the root")
		assert.LessOrEqual(t, count(func() { require.NoError(t, e.remove(machine.Root, "up", false)) }), 5, "a removal from the root")
	})
}

// A removal's own range is merged away before each query of its coordinator, which then rehearses without a layout row.
func TestRemovalSurvivesAMergeOfItsRange(t *testing.T) {
	for at, merged := 1, true; merged; at++ {
		inRanges(t, func(t *testing.T, e *ranged) {
			e.make(e.a, "file", machine.TypeFile, 0o666)
			require.NoError(t, e.move(e.a, "file", e.b))
			queries := 0
			e.host.asked = func() {
				queries++
				if queries == at {
					e.s.Merge(e.ns, e.b.Key())
				}
			}
			require.NoError(t, e.remove(e.b, "file", false))
			e.host.asked, merged = nil, queries >= at
			require.Empty(t, e.names(e.b))
			require.True(t, merged || at > 3, "the removal needed no other range")
		})
	}
}

// The coordinator of a rename dies before each of its steps. The file then has exactly one name, and keeps that.
func TestRenameAcrossRangesSurvivesItsCoordinator(t *testing.T) {
	outcomes := map[bool]int{}
	for last, died := 0, true; died; last++ {
		for _, reader := range []bool{true, false} {
			inRanges(t, func(t *testing.T, e *ranged) {
				n := e.make(e.a, "file", machine.TypeFile, 0o666)
				e.writeText(n, 0, "text")
				e.make(e.b, "file", machine.TypeFile, 0o666)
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
				if !reader { // then only housekeeping finds the intent
					time.Sleep(time.Minute)
					e.announce(e.first)
					e.reap()
					e.audit()
				}
				there, lerr := e.c.Lookup(ctx, &machine.Caller{}, e.b, "file")
				require.NoError(t, lerr)
				moved := there.Ino == n
				require.Equal(t, moved, len(e.names(e.a)) == 0)
				require.Equal(t, moved, err == nil, "%v", err)
				outcomes[moved]++
				time.Sleep(time.Minute)
				e.announce(e.first)
				e.reap()
			})
		}
	}
	require.Greater(t, outcomes[true], 4)
	require.Greater(t, outcomes[false], 2)
}

// A coordinator stalls before its commit, and a waiter ends its intent. The commit must not use the rows that it read.
func TestLateCommitIsRejected(t *testing.T) {
	for stall := 1; stall <= 4; stall++ {
		inRanges(t, func(t *testing.T, e *ranged) {
			e.make(e.a, "file", machine.TypeFile, 0o666)
			e.make(e.b, "warm", machine.TypeFile, 0o666)
			e.host.steps = 0
			e.host.step = func(n int) error {
				if n == stall {
					e.make(e.b, "meanwhile", machine.TypeFile, 0o666)
				}
				return nil
			}
			require.NoError(t, e.move(e.a, "file", e.b))
			require.Subset(t, e.names(e.b), []string{"warm", "file"})
			require.Equal(t, uint64(len(e.names(e.b))), e.attr(e.b).Size)
		})
	}
}

// A range that has finished is merged with one that has not. Its later changes must survive.
func TestFinishAfterAMerge(t *testing.T) {
	for at, reached := 1, true; reached; at++ {
		inRanges(t, func(t *testing.T, e *ranged) {
			lo, hi := min(e.a, e.b), max(e.a, e.b)
			n := e.make(lo, "file", machine.TypeFile, 0o666)
			require.NoError(t, e.move(lo, "file", machine.Root))
			e.host.steps, reached = 0, false
			e.host.step = func(step int) error {
				if step == at {
					reached = true
					_, err := e.c.SetAttr(ctx, &machine.SetAttr{Caller: e.as(0), Ino: n, Set: machine.SetMode, Mode: 0o600})
					require.NoError(t, err)
					e.s.Merge(e.ns, hi.Key())
				}
				return nil
			}
			require.NoError(t, e.move(machine.Root, "file", hi))
			require.Equal(t, hi, e.attr(n).Parent)
			require.Equal(t, reached, e.attr(n).Mode == 0o600)
		})
	}
}

func TestSplitAtAnyStepOfARename(t *testing.T) {
	for at := 1; at <= 6; at++ {
		inRanges(t, func(t *testing.T, e *ranged) {
			lo, hi := min(e.a, e.b), max(e.a, e.b)
			e.s.Merge(e.ns, hi.Key())
			e.make(machine.Root, "file", machine.TypeFile, 0o666)
			e.host.steps = 0
			e.host.step = func(step int) error {
				if step == at {
					e.s.Split(e.ns, hi.Key())
				}
				return nil
			}
			require.NoError(t, e.move(machine.Root, "file", hi))
			require.Equal(t, []string{"file"}, e.names(hi))
			require.Empty(t, e.names(lo))
		})
	}
}

// Files and directories go back and forth between ranges, while snapshots are taken. Each snapshot has every file once.
func TestConcurrentRenamesAndSnapshots(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		const files = 8
		dirs := []machine.Ino{e.a, e.b, machine.Root, e.deep(e.a, "x"), e.deep(e.b, "y")}
		e.host.step = func(int) error { time.Sleep(rand.N(2 * time.Millisecond)); return nil }
		var all sync.WaitGroup
		for i := range files {
			name, at := fmt.Sprint("file", i), e.a
			n := e.make(at, name, machine.TypeFile, 0o666)
			all.Go(func() {
				for k := range uint64(15) {
					to := dirs[rand.N(len(dirs))]
					assert.NoError(t, errors.Join(e.move(at, name, to), e.put(n, k, "x")))
					at = to
				}
			})
		}
		for _, pair := range [][2]machine.Ino{{e.a, dirs[4]}, {e.b, dirs[3]}} { // together they would make a loop
			name := map[machine.Ino]string{e.a: "a", e.b: "b"}[pair[0]]
			all.Go(func() {
				for range 10 {
					if err := e.move(machine.Root, name, pair[1]); store.ReasonOf(err) != machine.ReasonLoop {
						assert.NoError(t, errors.Join(err, e.move(pair[1], name, machine.Root)))
					}
				}
			})
		}
		for i := range 6 {
			time.Sleep(50 * time.Millisecond)
			s, err := e.c.TakeSnapshot(ctx, &machine.TakeSnapshot{Name: fmt.Sprint(i)})
			require.NoError(t, err)
			found, used := e.walkPast(e.in(s.Name).Ino)
			require.Equal(t, files, found)
			require.Equal(t, used, s.Used)
		}
		all.Wait()
		require.Equal(t, machine.Usage{Bytes: files * 15, Inodes: files + 4}, e.used(machine.Root))
	})
}

// walkPast counts the files below a directory, and what is there.
func (e *ranged) walkPast(dir machine.Ino) (files int, used machine.Usage) {
	l, err := e.c.Entries(ctx, dir, 0, 100, true)
	require.NoError(e.t, err)
	for _, x := range l.List {
		if used.Add(int64(x.Attr.Mapped), 1); x.Type == machine.TypeFile {
			files++
			continue
		}
		n, u := e.walkPast(x.Ino)
		files += n
		used.Add(int64(u.Bytes), int64(u.Inodes))
	}
	return files, used
}

// The groups' clocks differ by a minute. No open file is freed, and no session is ended in its lease.
func TestRangesWithDifferentClocks(t *testing.T) {
	for _, skew := range []time.Duration{-time.Minute, time.Minute} {
		inRanges(t, func(t *testing.T, e *ranged) {
			e.host.skew = map[string]time.Duration{string(e.a.Key()): skew}
			other := e.session("other")
			n, held := e.make(e.a, "open", machine.TypeFile, 0o666), e.make(e.a, "held", machine.TypeFile, 0o666)
			e.announce(other) // and then it opens the file
			time.Sleep(time.Second)
			require.NoError(t, e.remove(e.a, "open", false))
			e.announce(e.first)
			require.Zero(t, e.reap())
			e.attr(n)

			require.True(t, e.lock(held, machine.Lock{Session: other, Kind: machine.LockOFD, Write: true, End: 9}, false).Granted)
			for range 2 {
				require.False(t, e.lock(held, machine.Lock{Session: e.first, Kind: machine.LockOFD, Write: true, End: 9}, false).Granted)
				time.Sleep(testLease / 3 * time.Millisecond)
			}
			e.announce(other)
			e.announce(e.first)
			require.Equal(t, 1, e.reap())

			require.NoError(t, e.lease(other, held, false))
			for range 2 { // the lease is recalled from two ranges in turn
				requireFails(t, e.put(held, 0, "x"), store.KindConflict, machine.ReasonRecall)
				_, err := e.c.Link(ctx, &machine.Link{Caller: e.as(0), Ino: held, Dir: e.b, Name: "link"})
				requireFails(t, err, store.KindConflict, machine.ReasonRecall)
			}
			e.announce(other)
		})
	}
}

// A command needs more rows of other ranges, and changes more, than one Raft entry holds.
func TestLargeCommandAcrossRanges(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		const chunks = 100
		from, to := e.make(e.a, "from", machine.TypeFile, 0o666), e.make(e.b, "to", machine.TypeFile, 0o666)
		text := strings.Repeat("x", machine.MaxInline)
		for k := range uint64(chunks) {
			require.NoError(t, e.put(from, k*machine.ChunkSize, text))
			e.writeText(from, k*machine.ChunkSize+machine.MaxInline, "in a blob")
		}
		x := &machine.Copy{Caller: e.as(0), From: from, FromOff: 0, To: to, ToOff: 0, Len: chunks * machine.ChunkSize}
		require.NoError(t, e.c.Do(ctx, to, machine.OpCopy, x, &machine.Copied{}))
		require.NoError(t, e.c.Do(ctx, from, machine.OpCopy, &machine.Copy{Caller: e.as(0), From: from, FromOff: 0, To: to, ToOff: chunks * machine.ChunkSize, Len: x.Len}, &machine.Copied{}))
		require.Equal(t, 2*e.attr(from).Mapped, e.attr(to).Mapped)
		e.audit()

		require.NoError(t, e.remove(e.a, "from", false))
		require.NoError(t, e.c.CloseSession(ctx, &machine.CloseSession{Session: e.first}))
		time.Sleep(time.Second)
		require.Equal(t, 1, e.reap())
		require.Equal(t, chunks, e.s.Stats().Referenced)
		time.Sleep(time.Second)
		require.NoError(t, e.c.Drop(ctx, &machine.Drop{Path: machine.Path{Dir: e.b, Names: []string{"to"}}}))
		require.Equal(t, 1, e.reap())
		require.Zero(t, e.s.Stats().Referenced)
	})
}

func TestRecallReachesAMountThatWaits(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		other, n := e.session("other"), e.make(e.a, "file", machine.TypeFile, 0o666)
		require.NoError(t, e.lease(other, n, false))
		time.AfterFunc(time.Millisecond, func() { assert.Equal(t, machine.ReasonRecall, store.ReasonOf(e.put(n, 0, "x"))) })
		began := time.Now()
		l, err := e.c.Await(ctx, other)
		require.NoError(t, err)
		require.Equal(t, []machine.Ino{n}, l.Recalled)
		require.Less(t, time.Since(began), store.Patience/2)
		synctest.Wait()
	})
}

func TestEraseOfASplitFilesystem(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		e.writeText(e.make(e.a, "file", machine.TypeFile, 0o666), 0, "text")
		require.NoError(t, e.move(e.a, "file", e.b))
		require.NoError(t, e.c.End(ctx, &machine.End{Force: true}))
		require.NoError(t, e.c.Erase(ctx))
		requireFails(t, e.put(e.a+1, 0, "x"), store.KindPrecondition, machine.ReasonSession)
		require.Zero(t, e.s.Stats().Referenced)
		e.inspect(func(v view) error {
			for _, col := range machine.Erased {
				(&audit{t: t, v: v}).each(col, func(machine.Ino, []byte, []byte) { t.Errorf("a row is left in column %#x", col) })
			}
			return nil
		})
		e.ns++ // for the audit
		_, err := machine.NewClient(e.s, e.ns).Format(ctx, &machine.Format{})
		require.NoError(t, err)
	})
}

func TestFullRegionHasASuccessor(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		work, seen := e.deep(e.a, "work"), map[machine.Ino]bool{}
		l, err := e.c.Layout(ctx)
		require.NoError(t, err)
		for range 2*machine.RegionSize>>machine.BlockBits/machine.ReservedDirs + 1 {
			numbers, err := e.c.ReserveIn(ctx, &machine.ReserveIn{Session: e.first, Region: l.Region(work), Count: machine.ReservedDirs})
			require.NoError(t, err)
			require.False(t, seen[numbers[0]])
			seen[numbers[0]] = true
		}
		dir := e.make(work, "dir", machine.TypeDir, 0o777)
		require.Equal(t, l.First+(machine.SpreadRegions+1)*machine.RegionSize, l.Region(dir))
		require.Equal(t, l.Region(dir), l.Region(e.make(dir, "below", machine.TypeDir, 0o777)))
		_, err = e.c.TakeSnapshot(ctx, &machine.TakeSnapshot{Name: "s"})
		require.NoError(t, err)
		_, used := e.walkPast(e.in("s").Ino)
		require.Equal(t, uint64(5), used.Inodes)
		_, err = e.c.ReserveIn(ctx, &machine.ReserveIn{Session: e.first, Region: l.Region(dir) + machine.RegionSize, Count: 1})
		requireFails(t, err, store.KindInvalid, machine.ReasonArgument)
	})
}

// A filesystem of an earlier version keeps its inodes, and what refers to them, in the root's region.
func TestDivideAnOldFilesystem(t *testing.T) {
	e := newEnv(t)
	e.fill()
	old, err := e.c.Reserve(ctx, &machine.Reserve{Session: e.first})
	require.NoError(t, err)
	key := func(of machine.Ino) []byte {
		key, err := New().SplitKey(e.s.AllRows(e.ns), of.Key())
		require.NoError(t, err)
		return key
	}
	require.Nil(t, key(machine.Root))
	for range 2 {
		require.NoError(t, e.c.Divide(ctx))
	}
	require.Nil(t, key(machine.Root), "all inodes are on one side")
	fresh := e.make(machine.Root, "new", machine.TypeDir, 0o777)
	require.Equal(t, machine.RegionSize.Key(), key(machine.Root))
	require.Equal(t, fresh.Key(), key(fresh+1))
	e.s.Split(e.ns, fresh.Key())
	mkdir := &machine.Make{Caller: e.as(0), Dir: fresh, Name: "with an old number", Type: machine.TypeDir}
	require.NoError(t, e.c.Do(ctx, machine.Root, machine.OpBatch, &machine.Batch{Session: e.first, Parts: []machine.Part{{Ino: old.First, Command: mkdir}}}, &machine.Batched{}))
	require.Equal(t, fresh, e.attr(old.First).Parent)
	e.audit()
}
