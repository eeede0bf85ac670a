package fill

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestBudgetsAndBackOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPacer()
		speed := func(disks uint32, class placement.DiskClass, urgent bool) float64 {
			began := time.Now()
			for i := range uint32(1024) {
				require.NoError(t, p.wait(t.Context(), &pb.DiskRow{Id: i % disks, Class: uint32(class)}, 1<<20, urgent))
			}
			return 1 << 30 / time.Since(began).Seconds()
		}
		require.InEpsilon(t, hddRate, speed(1, placement.DiskHDD, false), 0.02)
		require.InEpsilon(t, Rate, speed(8, placement.DiskSSD, false), 0.02)
		p.adjust(200)
		require.InEpsilon(t, ssdRate/2, speed(1, placement.DiskSSD, false), 0.02)
		for range 20 {
			p.adjust(200)
		}
		require.InEpsilon(t, Rate/20, speed(8, placement.DiskSSD, false), 0.02)
		require.True(t, p.backsOff())
		require.Greater(t, speed(1, placement.DiskHDD, true), 1e15, "what is urgent never waits")
		for range 20 {
			p.adjust(120)
		}
		require.InEpsilon(t, ssdRate, speed(1, placement.DiskSSD, false), 0.02)
		for range 3 {
			p.adjust(0)
		}
		require.InEpsilon(t, 4*ssdRate, speed(1, placement.DiskSSD, false), 0.02, "without clients")
		p.adjust(100)
		require.InEpsilon(t, ssdRate, speed(1, placement.DiskSSD, false), 0.02, "the first clients end that at once")
	})
}

func TestQueueOrder(t *testing.T) {
	want := []incomplete{{left: 1, since: 9}, {left: 2, since: 1}, {left: 2, since: never, crowded: 1}, {left: 2, since: never}}
	got := slices.Clone(want)
	slices.Reverse(got)
	slices.SortStableFunc(got, byUrgency)
	require.Equal(t, want, got)
}

func TestRatesLeaveOutTheTimeBeforeTheWork(t *testing.T) {
	f := &Filler{pacer: newPacer()}
	run := func(seconds int, bytes float64) []float64 {
		for range seconds {
			f.meter.add(work{bytes: bytes})
			f.meter.tick()
		}
		return []float64{f.Pace().RecentBytes, f.Pace().Bytes}
	}
	run(100, 0)
	require.Equal(t, []float64{8, 8}, run(10, 8))
	require.Equal(t, []float64{0, 4}, run(10, 0))
	require.Equal(t, []float64{0, 0}, run(50, 0))
}

func TestUrgentFillsDoNotWaitForOthers(t *testing.T) {
	f := &Filler{jobs: map[slotKey]*Progress{}}
	for _, urgent := range []bool{false, true} {
		for n := range perDisk {
			require.Equal(t, n, f.runningLocked(1, urgent))
			f.jobs[slotKey{slot: len(f.jobs)}] = &Progress{Disk: 1, running: true, urgent: urgent}
		}
	}
	require.Equal(t, 2*perDisk, f.runningLocked(1, false))
	require.Zero(t, f.runningLocked(2, false))
}
