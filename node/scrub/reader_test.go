package scrub

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/data/disk"
)

const (
	day   = 24 * time.Hour
	steps = 1400 // of a pass: 100 a day
)

// slowDisk takes a second for each step of one byte.
type slowDisk struct {
	sync.Mutex
	pass      disk.Pass
	awayUntil time.Time
}

func (d *slowDisk) set(f func(*disk.Pass)) error {
	d.Lock()
	defer d.Unlock()
	f(&d.pass)
	return nil
}

func (d *slowDisk) Pass() disk.Pass {
	d.Lock()
	defer d.Unlock()
	return d.pass
}

func (d *slowDisk) Found() uint32   { return 0 }
func (d *slowDisk) PacePass() error { return d.set(func(p *disk.Pass) { p.FullSpeed = false }) }

func (d *slowDisk) BeginPass(full bool) error {
	return d.set(func(p *disk.Pass) {
		*p = disk.Pass{Began: time.Now(), Completed: p.Completed, Total: steps, Running: true, FullSpeed: full}
	})
}

func (d *slowDisk) Scrub(ctx context.Context) (int64, error) {
	if retry.Sleep(ctx, time.Second) != nil || time.Now().Before(d.awayUntil) {
		return 0, errors.New("away")
	}
	return 1, d.set(func(p *disk.Pass) {
		if p.Done++; p.Done == p.Total {
			p.Running, p.Completed = false, time.Now()
		}
	})
}

// reading starts a reader; after lets time pass and checks how far it has come.
func reading(t *testing.T, d *slowDisk) (r *reader, after func(time.Duration, int)) {
	r = newReader(d, 14*day, nil)
	go r.run(t.Context())
	return r, func(wait time.Duration, done int) {
		t.Helper()
		time.Sleep(wait)
		require.InDelta(t, done, r.report().Done, 2)
	}
}

func TestPassesAreSpreadOverTheInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := &slowDisk{}
		r, after := reading(t, d)
		after(7*day, 700)
		require.InEpsilon(t, 100/day.Seconds(), r.report().Rate, 0.01)
		after(8*day, 100)
		require.WithinDuration(t, time.Now().Add(-day), d.Pass().Completed, time.Hour)
	})
}

func TestLatePassCatchesUpAtTwiceThePace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, after := reading(t, &slowDisk{awayUntil: time.Now().Add(3 * day)})
		after(2*day, 0)
		require.Equal(t, "away", r.report().Error)
		after(2*day, 200)
		require.Empty(t, r.report().Error)
		after(6*day, 1000)
	})
}

func TestFullSpeedAndBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, after := reading(t, &slowDisk{})
		after(day, 100)
		require.NoError(t, r.setSpeed(true))
		after(500*time.Second, 500)
		require.NoError(t, r.setSpeed(false))
		after(day, 600)
		after(12*day, steps)
		after(2*day, 101)
	})
}

func TestWrongClockDoesNotStopTheScrub(t *testing.T) {
	for _, running := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			_, after := reading(t, &slowDisk{pass: disk.Pass{Began: time.Now().Add(999 * day), Total: steps, Running: running}})
			after(day, 100)
		})
	}
}
