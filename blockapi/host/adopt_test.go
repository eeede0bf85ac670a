package host

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume"
	"github.com/cairn-storage/cairn/store/memstore"
)

// withListedVolume is like inBubble, with a volume that the catalog lists and that p[0] keeps open.
func withListedVolume(t *testing.T, f func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process)) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1)
		defer w.stop()
		family, err := catalog.New(w.store).CreateFamily(t.Context(), "o", "")
		require.NoError(t, err)
		id := catalog.VolumeID{Family: family.NS}
		id.Branch, err = machine.NewClient(w.store).CreateVolume(t.Context(), id.Family, &machine.CreateVolume{Attributes: machine.Attributes{Spec: gp3}})
		require.NoError(t, err)
		p := [2]*process{w.start("a"), w.start("b")}
		d := open(t, p[0], id)
		defer d.Close()
		time.Sleep(time.Minute)
		require.NoError(t, stamp(t.Context(), d, 0, 1))
		f(t, w, id, p)
	})
}

// lose destroys a holder and marks it out.
func (w *world) lose(holder uint32) {
	w.journals.Kill(holder)
	w.journals.Drain(holder)
}

func rowOf(t *testing.T, w *world, id catalog.VolumeID) machine.Volume {
	row, err := machine.NewClient(w.store).Volume(t.Context(), id.Family, id.Branch)
	require.NoError(t, err)
	return row.Volume
}

func requireWritten(t *testing.T, p *process, id catalog.VolumeID) {
	d := open(t, p, id)
	defer d.Close()
	requireNumber(t, d, 0, 1)
}

func TestIdleJournalLeavesALostHolder(t *testing.T) {
	withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
		before, holders := rowOf(t, w, id), holdersOf(t, w, id)
		w.lose(holders[0])
		time.Sleep(30 * time.Second)
		require.NotContains(t, holdersOf(t, w, id), holders[0])
		require.Equal(t, before.Epoch, rowOf(t, w, id).Epoch, "a living owner keeps its volume")
		p[0].kill()
		w.journals.Kill(holders[1])
		requireWritten(t, p[1], id)
	})
}

func TestJournalOfADeadOwnerIsFlushed(t *testing.T) {
	for name, event := range map[string]func(w *world, holder uint32){
		"its node restarts": func(w *world, _ uint32) { w.start("a") },
		"its disk is lost":  (*world).lose,
	} {
		t.Run(name, func(t *testing.T) {
			withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
				holders := holdersOf(t, w, id)
				p[0].kill()
				event(w, holders[0])
				time.Sleep(20 * time.Second)
				require.Empty(t, holdersOf(t, w, id))
				require.Empty(t, rowOf(t, w, id).Owner)
				w.journals.Kill(holders[1])
				requireWritten(t, p[1], id)
			})
		})
	}
}

// A read without a quorum fences the journal at an epoch that no owner has.
func TestJournalThatWasReadWithoutAnOwnerIsFlushed(t *testing.T) {
	withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
		p[0].kill()
		reader, err := volume.OpenUnowned(t.Context(), p[1].volumes, id.Family, id.Branch)
		require.NoError(t, err)
		reader.Close()
		w.start("a")
		time.Sleep(20 * time.Second)
		require.Empty(t, holdersOf(t, w, id))
		require.Empty(t, rowOf(t, w, id).Owner)
		requireWritten(t, p[1], id)
	})
}

func TestOwnerThatAReadHasFencedReportsItsJournal(t *testing.T) {
	withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
		owned := p[0].known(id).site.Load().own
		reader, err := volume.OpenUnowned(t.Context(), p[1].volumes, id.Family, id.Branch)
		require.NoError(t, err)
		reader.Close()
		require.Error(t, owned.volume.Confirm(t.Context()))
		synctest.Wait()
		require.Equal(t, map[string]uint64{id.String(): rowOf(t, w, id).Epoch}, p[0].Journals().Abandoned)
		time.Sleep(30 * time.Second)
		require.Empty(t, p[0].Journals().Abandoned)
		require.NotZero(t, p[0].known(id).state().Epoch, "it serves the volume again")
		requireWritten(t, p[1], id)
	})
}

func TestFormerOwnerForgetsAVolumeThatWasTakenOver(t *testing.T) {
	withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
		d := open(t, p[1], id)
		defer d.Close()
		require.NoError(t, p[1].adopt(t.Context(), id, holdersOf(t, w, id)[:1]))
		time.Sleep(time.Minute)
		require.Equal(t, p[1].self, rowOf(t, w, id).Owner)
		require.Empty(t, p[0].Journals().Abandoned)
	})
}

func TestJournalOfAReleasedVolumeIsFlushed(t *testing.T) {
	withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
		p[0].kill()
		release := &machine.Renew{Branch: id.Branch, Epoch: rowOf(t, w, id).Epoch} // as after a failed opening
		require.NoError(t, machine.NewClient(w.store).Renew(t.Context(), id.Family, release))
		require.Empty(t, rowOf(t, w, id).Owner)
		require.NotEmpty(t, holdersOf(t, w, id))
		w.start("a")
		time.Sleep(20 * time.Second)
		require.Empty(t, holdersOf(t, w, id))
		requireWritten(t, p[1], id)
	})
}

func TestJournalIsFlushedAfterASlowOpeningFails(t *testing.T) {
	withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
		p[0].kill()
		// The recovery of the journal hangs, and its client leaves.
		w.journals.SetFaults(func(uint32, string) memstore.JournalFault { return memstore.JournalFault{Delay: 2 * firstOpening} })
		ctx, cancel := context.WithTimeout(t.Context(), firstOpening/2)
		defer cancel()
		_, err := p[1].Open(ctx, id)
		require.Error(t, err)
		w.journals.SetFaults(nil)
		time.Sleep(2 * firstOpening) // ends before the next run of tidyFamily
		require.Empty(t, holdersOf(t, w, id))
		requireWritten(t, p[1], id)
	})
}

func TestAdoptionNeverGivesUpOnRetiredHolders(t *testing.T) {
	withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
		before, holders := rowOf(t, w, id), holdersOf(t, w, id)
		p[0].kill()
		w.journals.Wipe(holders[0])
		w.journals.Wipe(holders[1])
		w.start("a")
		time.Sleep(3 * tidyEvery)
		require.Equal(t, before.Epoch, rowOf(t, w, id).Epoch)
		require.Equal(t, holders, holdersOf(t, w, id))
	})
}

// The owner has not learned that the holder is lost.
func TestVolumeIsTakenFromAnOwnerThatStaysOnALostHolder(t *testing.T) {
	withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
		lost := holdersOf(t, w, id)[0]
		w.journals.Kill(lost)
		require.NoError(t, p[1].adopt(t.Context(), id, []uint32{lost}))
		require.NotContains(t, holdersOf(t, w, id), lost)
		requireWritten(t, p[0], id)
	})
}

func TestFailedCloseIsReported(t *testing.T) {
	withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
		w.dataless.Store(true)
		place := p[0].known(id)
		require.Error(t, place.giveUp(t.Context(), place.site.Load(), false))
		require.Equal(t, map[string]uint64{id.String(): rowOf(t, w, id).Epoch}, p[0].Journals().Abandoned)
		w.dataless.Store(false)
		time.Sleep(30 * time.Second)
		require.Empty(t, p[0].Journals().Abandoned)
		requireWritten(t, p[1], id)
	})
}
