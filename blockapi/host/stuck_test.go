package host

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/store/memstore"
)

// TestStuckOwnerIsReplaced has an owner that answers calls, and cannot make any. Its
// clients elsewhere wait with it for a while.
func TestStuckOwnerIsReplaced(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		d := open(t, p[1], id)
		defer d.Close()
		p[0].cutOff(true)
		began := time.Now()
		require.NoError(t, stamp(t.Context(), d, 0, 2))
		require.Less(t, time.Since(began), 30*time.Second)
		require.Equal(t, p[1].Self(), owner(t, w, id))
		p[0].cutOff(false)
		here := open(t, p[0], id)
		defer here.Close()
		requireNumber(t, here, 0, 2)
		require.Equal(t, p[1].Self(), owner(t, w, id))
	})
}

// TestOwnerFlushesWithoutJournal has an owner that reaches no holder of the journal. It flushes
// what it is given at once, so requests take a second or two, and is not stuck.
func TestOwnerFlushesWithoutJournal(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		d := open(t, p[1], id)
		defer d.Close()
		p[0].alone.Store(true)
		began := time.Now()
		for n := range uint64(20) {
			require.NoError(t, stamp(t.Context(), d, 0, n))
			requireNumber(t, d, 0, n)
		}
		require.Less(t, time.Since(began), 2*time.Minute)
		require.Equal(t, p[0].Self(), owner(t, w, id))
	})
}

// TestTroubleIsNotMoved has rows, data, or the journal too out of everybody's reach for
// minutes: the volume stays where it is, and goes on there.
func TestTroubleIsNotMoved(t *testing.T) {
	for name, outage := range map[string]func(w *world, p [3]*process, away bool){
		"rows": func(_ *world, p [3]*process, away bool) {
			for _, p := range p {
				p.rowless.Store(away)
			}
		},
		"data": func(w *world, _ [3]*process, away bool) { w.dataless.Store(away) },
		"disks": func(w *world, _ [3]*process, away bool) {
			w.dataless.Store(away)
			w.journals.SetFaults(func(uint32, string) memstore.JournalFault { return memstore.JournalFault{DropRequest: away} })
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
				d := open(t, p[1], id)
				defer d.Close()
				time.Sleep(time.Minute)    // it is flushed
				p[0].volumes.Cache.Close() // it may be used on; it has nothing now
				outage(w, p, true)
				done := make(chan error, 2)
				go func() { _, err := number(context.Background(), d, 0); done <- err }()
				go func() { done <- stamp(context.Background(), d, 1, 7) }()
				time.Sleep(2 * time.Minute)
				outage(w, p, false)
				for range 2 {
					require.NoError(t, <-done)
				}
				require.Equal(t, p[0].Self(), owner(t, w, id))
				requireNumber(t, d, 1, 7)
			})
		})
	}
}
