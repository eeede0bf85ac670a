package host

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// inBubble runs f with three processes and a volume that the first one owns, in time
// that passes only while everybody waits.
func inBubble(t *testing.T, spec machine.Spec, f func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process)) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1)
		id := w.create(spec)
		var p [3]*process
		for i, node := range []string{"a", "b", "c"} {
			p[i] = w.start(node)
		}
		d := open(t, p[0], id)
		require.NoError(t, stamp(t.Context(), d, 0, 1))
		d.Close()
		defer w.stop()
		f(t, w, id, p)
	})
}

func open(t *testing.T, p *process, id catalog.VolumeID) Device {
	d, err := p.Open(t.Context(), id)
	require.NoError(t, err)
	return d
}

func requireNumber(t *testing.T, d Device, b int64, want uint64) {
	t.Helper()
	n, err := number(t.Context(), d, b)
	require.NoError(t, err)
	require.Equal(t, want, n)
}

func owner(t *testing.T, w *world, id catalog.VolumeID) string {
	row, err := machine.NewClient(w.store).Volume(t.Context(), id.Family, id.Branch)
	require.NoError(t, err)
	return row.Volume.Owner
}

var gp3 = machine.Spec{Size: 1, Type: machine.TypeGP3}

// TestTakeover says how long clients wait when an owner dies: not long if its node
// knows, a few seconds if it is only silent.
func TestTakeover(t *testing.T) {
	for name, x := range map[string]struct {
		end  func(w *world, p *process)
		most time.Duration
	}{
		"replaced": {func(w *world, p *process) { p.kill(); w.start("a") }, time.Second},
		"dead":     {func(_ *world, p *process) { p.kill() }, 4 * time.Second},
		"hung":     {func(_ *world, p *process) { p.Hang() }, 5 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
				d := open(t, p[1], id)
				defer d.Close()
				requireNumber(t, d, 0, 1)
				require.Equal(t, p[0].Self(), owner(t, w, id), "whoever serves it goes on")
				x.end(w, p[0])
				began := time.Now()
				require.NoError(t, stamp(t.Context(), d, 1, 2))
				require.Less(t, time.Since(began), x.most)
				requireNumber(t, d, 0, 1)
				require.Equal(t, p[1].Self(), owner(t, w, id))
			})
		})
	}
}

// TestTakeoverGoesOn has the client leave that wanted it.
func TestTakeoverGoesOn(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		p[0].kill()
		w.start("a")
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
		defer cancel()
		_, err := p[1].Open(ctx, id)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		time.Sleep(time.Second)
		require.Equal(t, p[1].Self(), owner(t, w, id))
		require.NotNil(t, p[1].known(id).site.Load().own)
	})
}

// TestSearchThatNobodyWaitsFor ends without a success, which is nothing to fail with for
// a request that comes in that very moment.
func TestSearchThatNobodyWaitsFor(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		p[0].Hang()
		at := p[1].use(id)
		defer p[1].unuse(at)
		search, err := at.join()
		require.NoError(t, err)
		at.mu.Lock()
		search.waiting--
		at.mu.Unlock()
		<-search.done
		require.NoError(t, search.err)
		require.Nil(t, at.site.Load())
	})
}

// TestOwnerWithoutJournal is outlived like any other that has not taken its leave: it may
// have proved its ownership by a flush.
func TestOwnerWithoutJournal(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, _ catalog.VolumeID, p [3]*process) {
		id := w.create(gp3)
		_, err := p[0].rows.Claim(t.Context(), id.Family, &machine.Claim{Branch: id.Branch, Owner: p[0].Self(), Lease: 1000})
		require.NoError(t, err)
		began := time.Now()
		open(t, p[1], id).Close()
		require.Greater(t, time.Since(began), readLease)
	})
}

// TestIdleVolumesAreGivenUp wants a volume that nobody uses to have no owner, and one
// that has a device, or is used from elsewhere, to keep it.
func TestIdleVolumesAreGivenUp(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		d := open(t, p[0], id)
		time.Sleep(time.Hour)
		require.Equal(t, p[0].Self(), owner(t, w, id))
		d.Close()
		d = open(t, p[1], id)
		for range 10 {
			requireNumber(t, d, 0, 1)
			time.Sleep(2 * time.Minute)
		}
		require.Equal(t, p[0].Self(), owner(t, w, id))
		time.Sleep(time.Hour)
		require.Empty(t, owner(t, w, id))
		require.Nil(t, p[0].known(id))
		requireNumber(t, d, 0, 1)
		require.Equal(t, p[1].Self(), owner(t, w, id), "who uses it next serves it")
		d.Close()
	})
}

// TestReleaseEndsDevices wants all clients to hear of a release for good, and a volume
// that is not deleted then to be there for new ones.
func TestReleaseEndsDevices(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		var devices []Device
		for _, p := range p {
			d := open(t, p, id)
			requireNumber(t, d, 0, 1)
			devices = append(devices, d)
		}
		require.NoError(t, p[1].Release(t.Context(), id))
		require.Empty(t, owner(t, w, id))
		for i, d := range devices {
			_, err := number(t.Context(), d, 0)
			require.True(t, store.Is(err, store.KindMoved), "%d: %v", i, err)
			d.Close()
		}
		require.Empty(t, owner(t, w, id))
		require.NoError(t, p[2].Release(t.Context(), id), "it may be repeated")
		began := time.Now()
		d := open(t, p[2], id)
		requireNumber(t, d, 0, 1)
		require.Less(t, time.Since(began), readLease, "nobody need be outlived")
		d.Close()
	})
}

// TestReload makes a volume larger and faster while it is used.
func TestReload(t *testing.T) {
	inBubble(t, machine.Spec{Size: 4, Type: machine.TypeIO2, IOPS: 100}, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		here, there := open(t, p[0], id), open(t, p[1], id)
		_, err := p[2].rows.Modify(t.Context(), id.Family, &machine.Modify{Branch: id.Branch, Size: 8, IOPS: 1000})
		require.NoError(t, err)
		require.Equal(t, int64(4<<30), there.Size())
		require.NoError(t, p[2].Reload(t.Context(), id))
		row, err := p[2].rows.Volume(t.Context(), id.Family, id.Branch)
		require.NoError(t, err)
		require.Equal(t, machine.ModificationCompleted, row.Volume.Modification.State)
		require.Equal(t, int64(8<<30), here.Size())
		later := open(t, p[1], id)
		require.Equal(t, int64(8<<30), later.Size())
		require.Equal(t, int64(8<<30), there.Size())

		began := time.Now()
		for i := range 2000 {
			require.NoError(t, stamp(t.Context(), here, 1<<20+int64(2*i), 1))
		}
		require.Greater(t, time.Since(began), 1800*time.Millisecond)
		require.Less(t, time.Since(began), 20*time.Second)
		for _, d := range []Device{here, there, later} {
			d.Close()
		}
	})
}

// TestCreditsAreKept wants a volume to have neither more nor less credits when another
// process serves it, or the same one again.
func TestCreditsAreKept(t *testing.T) {
	inBubble(t, machine.Spec{Size: 1, Type: machine.TypeGP2}, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		p[0].known(id).site.Load().own.limit.SetBalance(0.5)
		balance := func(by *process) float64 {
			st, err := by.Stats(t.Context(), id)
			require.NoError(t, err)
			return st.Balance
		}
		d := open(t, p[1], id)
		requireNumber(t, d, 0, 1)
		require.InDelta(t, 0.5, balance(p[2]), 0.01)
		p[0].kill()
		w.start("a")
		requireNumber(t, d, 0, 1)
		require.InDelta(t, 0.5, balance(p[2]), 0.01)
		d.Close()
		time.Sleep(7 * time.Minute)
		require.Empty(t, owner(t, w, id))
		d = open(t, p[1], id)
		require.InDelta(t, 0.5, balance(p[2]), 0.02)
		d.Close()
	})
}

// TestCommandsAreRepeated loses the reply to a snapshot and to a clone, with the owner.
func TestCommandsAreRepeated(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		lose := true
		w.net.AfterCall = func(_ context.Context, from, to string) error {
			row, err := machine.NewClient(w.store).Snapshots(context.Background(), id.Family, id.Branch, 0, 10)
			if lose && err == nil && len(row.Snapshots) > 0 && to == p[0].Self() {
				lose = false
				p[0].kill()
				return context.DeadlineExceeded
			}
			return nil
		}
		n, err := p[1].Snapshot(t.Context(), id, &machine.CreateSnapshot{})
		require.NoError(t, err)
		require.False(t, lose)
		list, err := p[1].rows.Snapshots(t.Context(), id.Family, id.Branch, 0, 10)
		require.NoError(t, err)
		require.Len(t, list.Snapshots, 1)
		require.Equal(t, n, list.Snapshots[0].ID)
	})
}

// TestSlowJournal has holders take longer for an answer than a proof of ownership lasts.
func TestSlowJournal(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		d := open(t, p[0], id)
		defer d.Close()
		w.journals.SetFaults(func(uint32, string) memstore.JournalFault {
			return memstore.JournalFault{Delay: readLease + readLease/5}
		})
		time.Sleep(time.Minute)
		began := time.Now()
		var readers sync.WaitGroup
		for range 20 {
			readers.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				if n, err := number(ctx, d, 0); n != 1 || err != nil {
					t.Errorf("block 0 is %d: %v", n, err)
				}
			})
		}
		readers.Wait()
		require.Less(t, time.Since(began), 4*readLease)
		w.journals.SetFaults(nil)
	})
}

// TestPlacesAreForgotten wants places to be looked through while tasks begin: each of the
// two locks what the other one has locked.
func TestPlacesAreForgotten(t *testing.T) {
	w := newWorld(t, 1)
	p := w.start("a")
	id := w.create(gp3)
	at := p.use(id)
	p.Host.mu.Lock()
	began := make(chan error, 1)
	go func() {
		_, err := at.join()
		began <- err
	}()
	select {
	case err := <-began:
		require.NoError(t, err)
		require.False(t, at.empty())
	case <-time.After(patienceOfTests / 6):
		require.Fail(t, "a task waits for who waits for it")
	}
	p.Host.mu.Unlock()
	p.unuse(at)
	require.NoError(t, p.Close())
}
