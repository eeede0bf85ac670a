package host

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/store/memstore"
)

// timeToRead returns how long a new client of p takes to read the first block.
func timeToRead(t *testing.T, p *process, id catalog.VolumeID) time.Duration {
	began := time.Now()
	requireWritten(t, p, id)
	return time.Since(began)
}

func TestHungHolderDelaysAHandoverOnlyBriefly(t *testing.T) {
	withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
		hung := holdersOf(t, w, id)[0]
		w.journals.SetFaults(func(holder uint32, _ string) memstore.JournalFault {
			return memstore.JournalFault{DropRequest: holder == hung}
		})
		began := time.Now()
		p[0].HandOver(t.Context())
		require.Empty(t, rowOf(t, w, id).Owner)
		requireWritten(t, p[1], id)
		require.Less(t, time.Since(began), 2*time.Second)
	})
}

func TestOwnerWithoutHeartbeatsIsAskedOnlyOnce(t *testing.T) {
	withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
		p[0].Hang()
		w.suspects.Store(p[0].Self(), true)
		require.Less(t, timeToRead(t, p[1], id), patience)
		require.Equal(t, p[1].Self(), rowOf(t, w, id).Owner)
	})
}

func TestOldSuspicionShortensNoWait(t *testing.T) {
	withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
		p[0].Hang()
		w.suspects.Store(p[0].Self(), true)
		w.uninformed.Store(true)
		require.Greater(t, timeToRead(t, p[1], id), patience)
	})
}

func TestSuspectedOwnerThatAnswersKeepsItsVolume(t *testing.T) {
	withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
		before := rowOf(t, w, id)
		w.suspects.Store(p[0].Self(), true)
		requireWritten(t, p[1], id)
		require.Equal(t, before.Epoch, rowOf(t, w, id).Epoch)
	})
}

func TestRepeatedTakeoverWaitsForASuspectedOwnerToo(t *testing.T) {
	withListedVolume(t, func(t *testing.T, w *world, id catalog.VolumeID, p [2]*process) {
		p[0].Hang()
		d := open(t, p[1], id)
		defer d.Close()
		requireNumber(t, d, 0, 1)
		p[1].HandOver(t.Context())

		next := w.start("c")
		requireWritten(t, next, id)
		next.Hang()
		w.suspects.Store(next.Self(), true)
		require.Greater(t, timeToRead(t, p[1], id), 2*patience)
	})
}
