package host

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// holdersOf returns those of all segments that the rows name, the oldest first.
func holdersOf(t *testing.T, w *world, id catalog.VolumeID) (all []uint32) {
	segments, err := machine.NewClient(w.store).Segments(t.Context(), id.Family, id.Branch)
	require.NoError(t, err)
	for _, s := range segments {
		all = append(all, s.Holders...)
	}
	return all
}

func TestJournalLeavesDrainingHolders(t *testing.T) {
	for name, writes := range map[string]int64{"idle": 0, "slowly written": 60} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
				d := open(t, p[1], id)
				defer d.Close()
				for _, at := range []int{0, 4} { // a holder of the present segment, then one of a spare
					holder := holdersOf(t, w, id)[at]
					w.journals.Drain(holder)
					for b := range int64(60) {
						if time.Sleep(time.Second); b < writes {
							require.NoError(t, stamp(t.Context(), d, 1+b, uint64(2+at)))
						}
					}
					require.NotContains(t, holdersOf(t, w, id), holder)
					w.journals.Wipe(holder)
				}
				p[0].kill()
				requireNumber(t, d, 0, 1)
				for b := range writes {
					requireNumber(t, d, 1+b, 6)
				}
			})
		})
	}
}

func TestJournalDoesNotLeaveForASingleHolder(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, _ [3]*process) {
		present := holdersOf(t, w, id)[:3]
		down := slices.DeleteFunc(w.journals.Holders(), func(h uint32) bool { return slices.Contains(present[:2], h) })
		// While any of them is up, the log may rightly leave for two holders.
		w.journals.Kill(down...)
		w.journals.Drain(present[0])
		time.Sleep(time.Minute)
		require.Contains(t, holdersOf(t, w, id), present[0])
		for _, h := range down {
			w.journals.Start(h)
		}
		time.Sleep(time.Minute)
		require.NotContains(t, holdersOf(t, w, id), present[0])
	})
}

func TestJournalOfADeadOwnerLeavesADrainingHolder(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		p[0].kill()
		holder := holdersOf(t, w, id)[0]
		w.journals.Drain(holder)
		_, untidy := p[1].tidyFamily(t.Context(), id.Family)
		require.NoError(t, untidy)
		time.Sleep(time.Minute)
		require.NotContains(t, holdersOf(t, w, id), holder)
		d := open(t, p[2], id)
		defer d.Close()
		requireNumber(t, d, 0, 1)
	})
}

func TestJournalLeavesForTheOnlyHolderThatStays(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, _ [3]*process) {
		all := w.journals.Holders()
		for _, h := range all[1:] {
			w.journals.Drain(h)
		}
		time.Sleep(time.Minute)
		require.Equal(t, all[:1], slices.Compact(holdersOf(t, w, id)))
	})
}
