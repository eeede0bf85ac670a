package volume

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// bubble runs f where time costs nothing.
func bubble(t *testing.T, f func(t *testing.T)) { synctest.Test(t, f) }

func within(d time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(ctx, d)
	context.AfterFunc(ctx, cancel)
	return ctx
}

// A write is there for every owner that comes later, and for none before.
func TestOwnersFollowEachOther(t *testing.T) {
	e := newEnv(t)
	b := e.create(1)
	v := e.open(b)
	require.NoError(t, write(v, 1000, fill(5000, 1), false))
	require.NoError(t, write(v, 3000, fill(100, 2), true))
	want := append(make([]byte, 1000), fill(2000, 1)...)
	want = append(append(want, fill(100, 2)...), fill(2900, 1)...)
	require.Equal(t, want, e.read(v, 0, 6000))
	require.NoError(t, v.flushTo(ctx, v.log.Last()))
	require.Equal(t, want, e.read(v, 0, 6000))
	require.NoError(t, write(v, 500, fill(1, 3), false))
	want[500] = 3

	w := e.open(b)
	require.Equal(t, want, e.read(w, 0, 6000))
	require.Equal(t, machine.ReasonEpoch, store.ReasonOf(write(v, 0, fill(1, 4), false)))
	<-v.Lost()
	require.Equal(t, machine.ReasonEpoch, store.ReasonOf(v.Flush(ctx)))
	require.Equal(t, machine.ReasonEpoch, store.ReasonOf(v.Close(ctx)))
	require.NoError(t, w.Close(ctx))
	require.Equal(t, machine.ReasonEpoch, store.ReasonOf(write(w, 0, fill(1, 4), false)))

	u := e.open(b)
	require.Equal(t, want, e.read(u, 0, 6000))
	require.NoError(t, u.Close(ctx))
}

// A volume that was closed leaves nothing in the journal.
func TestClosedVolumeIsClean(t *testing.T) {
	e := newEnv(t)
	b := e.create(1)
	v := e.open(b)
	require.NoError(t, write(v, 0, fill(5000, 1), false))
	require.NoError(t, v.Close(ctx))
	row, err := e.rows.Volume(ctx, e.ns, b)
	require.NoError(t, err)
	require.Empty(t, row.Volume.Owner)
	require.Empty(t, row.Segments)
	_, err = e.rows.CreateSnapshot(ctx, e.ns, &machine.CreateSnapshot{Branch: b, Epoch: row.Volume.Epoch, LSN: row.Volume.Flushed})
	require.NoError(t, err)
}

// Owners take the volume from each other all the time. Whatever one of them was told is
// written, is there in the end.
func TestOwnersRace(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		b := e.create(1)
		const owners, writes = 6, 40
		var told [owners][writes]bool
		var tasks sync.WaitGroup
		configs := make([]Config, owners)
		for o := range configs {
			configs[o] = e.config()
		}
		for o := range owners {
			tasks.Go(func() {
				var v *Volume
				for i := range writes {
					for v == nil {
						ctx, cancel := context.WithTimeout(ctx, time.Minute)
						v, _ = Open(ctx, configs[o], e.ns, b, true)
						cancel()
					}
					time.Sleep(time.Millisecond)
					if told[o][i] = write(v, int64(o*writes+i)*512, fill(512, byte(i+1)), i%3 == 0) == nil; !told[o][i] {
						v.abandon()
						v = nil
						time.Sleep(time.Duration(3+o*5+i%7) * time.Millisecond) // another has its turn
					}
				}
				if v != nil {
					v.abandon()
				}
			})
		}
		tasks.Wait()
		v := e.open(b)
		defer v.abandon()
		count := 0
		for o := range owners {
			for i, ok := range told[o] {
				if ok {
					count++
					require.Equal(t, fill(512, byte(i+1)), e.read(v, int64(o*writes+i)*512, 512), "write %d of owner %d", i, o)
				}
			}
		}
		require.Greater(t, count, owners*writes/2)
	})
}

// An owner that has not been heard of for longer than its lease asks the journal before
// it answers a read: alone, it serves on; replaced, it must not show what is old.
func TestReadsBehindTheLease(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		b := e.create(1)
		v := e.open(b)
		defer v.abandon()
		require.NoError(t, write(v, 0, fill(512, 1), false))
		away := store.Errorf(store.KindUnavailable, "test", "no leader")
		e.store.SetFaults(func(string) (before, after error) { return away, nil })
		time.Sleep(time.Hour)
		require.Equal(t, fill(512, 1), e.read(v, 0, 512))

		cfg := e.config()
		cfg.Store = e.mem // the next owner reaches the rows
		w, err := Open(ctx, cfg, e.ns, b, false)
		require.NoError(t, err)
		defer w.abandon()
		require.NoError(t, write(w, 0, fill(512, 2), false))
		err = v.Read(ctx, make([]byte, 512), 0, new(nbd.Holes))
		require.Equal(t, machine.ReasonEpoch, store.ReasonOf(err))
	})
}

// A lease keeps others away that do not use force, and does so as long as the owner
// lives.
func TestLeaseIsRenewed(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		b := e.create(1)
		v := e.open(b)
		time.Sleep(time.Hour)
		_, err := Open(ctx, e.config(), e.ns, b, false)
		require.Equal(t, machine.ReasonOwned, store.ReasonOf(err))
		v.abandon()
		time.Sleep(time.Minute)
		w, err := Open(ctx, e.config(), e.ns, b, false)
		require.NoError(t, err)
		w.abandon()
	})
}

// The last records of the journal were on disks that are gone. The volume is served, and
// what is written then is not cut off by the gap.
func TestVolumeGoesOnBehindAGap(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t, 1, 1, 1)
		b := e.create(1)
		v := e.open(b)
		require.NoError(t, write(v, 0, fill(512, 1), false))
		require.NoError(t, v.flushTo(ctx, v.log.Last()))
		require.NoError(t, write(v, 0, fill(512, 2), false))
		v.abandon()
		e.open(b).abandon() // seals the segments
		for _, h := range e.journals.Holders() {
			e.journals.Wipe(h)
		}
		v = e.open(b)
		kept := e.read(v, 0, 512)
		require.Contains(t, [][]byte{fill(512, 1), fill(512, 2)}, kept, "who sealed the segments may have flushed the second write")
		require.NoError(t, write(v, 512, fill(512, 3), false))
		v.abandon()
		v = e.open(b)
		require.Equal(t, append(kept, fill(512, 3)...), e.read(v, 0, 1024))
		require.NoError(t, v.Close(ctx))
	})
}

// A read that is under way when the volume is given up does not see it without the writes
// that were in memory.
func TestReadOfAClosedVolume(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		v := e.open(e.create(1))
		require.NoError(t, write(v, 0, fill(512, 1), false))
		e.store.SetFaults(func(string) (before, after error) { return errTest, nil })
		answer := make(chan error, 1)
		go func() { answer <- v.Read(ctx, make([]byte, 1024), 0, new(nbd.Holes)) }()
		time.Sleep(time.Second)
		v.abandon()
		e.store.SetFaults(nil)
		require.Equal(t, machine.ReasonEpoch, store.ReasonOf(<-answer))
	})
}

func TestWriteWaitsForTheJournal(t *testing.T) {
	bubble(t, func(t *testing.T) {
		const delay = 20 * time.Millisecond
		e := newEnv(t)
		v := e.open(e.create(1))
		require.NoError(t, write(v, 0, fill(100, 1), true))
		e.journals.SetFaults(func(uint32, string) memstore.JournalFault { return memstore.JournalFault{Delay: delay} })
		began := time.Now()
		require.NoError(t, write(v, 0, fill(100, 2), false))
		require.GreaterOrEqual(t, time.Since(began), delay)
		e.journals.SetFaults(nil)
		require.NoError(t, v.Close(ctx))
		time.Sleep(delay) // for the slowest holder
	})
}
