package qos_test

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/qos"
)

const kib, mib = 1 << 10, 1 << 20

// demand is what a test asks for: as many I/Os at a time as it has workers, each
// at a place of its own.
type demand struct {
	limiter    *qos.Limiter
	size       int64
	ios, bytes atomic.Int64
}

// run asks for as much as it gets, and calls each with what came through in every
// second.
func (d *demand) run(t *testing.T, seconds int, each func(second int, ios, bytes int64)) {
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	for w := range 32 {
		wg.Go(func() {
			rng := rand.New(rand.NewPCG(1, uint64(w)))
			for d.limiter.Wait(ctx, rng.IntN(2) == 0, rng.Int64N(1<<40)*2+1, d.size) == nil {
				d.ios.Add(1)
				d.bytes.Add(d.size)
			}
		})
	}
	for s := range seconds {
		time.Sleep(time.Second)
		each(s, d.ios.Swap(0), d.bytes.Swap(0))
	}
	cancel()
	wg.Wait()
}

// TestLimitsAreExact wants each second within 5 % of what the volume may do.
func TestLimitsAreExact(t *testing.T) {
	for name, x := range map[string]struct {
		spec       machine.Spec
		size       int64
		ios, bytes int64 // expected a second; 0: not looked at
	}{
		"gp3 ios":        {machine.Spec{Size: 100, Type: machine.TypeGP3, IOPS: 3000, Throughput: 125}, 4 * kib, 3000, 0},
		"gp3 throughput": {machine.Spec{Size: 100, Type: machine.TypeGP3, IOPS: 3000, Throughput: 125}, 128 * kib, 0, 125 * mib},
		"io1 large ios":  {machine.Spec{Size: 10, Type: machine.TypeIO1, IOPS: 400}, 512 * kib, 200, 0},
		"gp2 large":      {machine.Spec{Size: 2000, Type: machine.TypeGP2}, 4 * kib, 6000, 0},
		"standard":       {machine.Spec{Size: 10, Type: machine.TypeStandard}, 4 * kib, 200, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := &demand{limiter: qos.New(&x.spec), size: x.size}
				d.run(t, 3, func(_ int, ios, bytes int64) {
					if x.ios != 0 {
						require.InEpsilon(t, x.ios, ios, 0.05)
					}
					if x.bytes != 0 {
						require.InEpsilon(t, x.bytes, bytes, 0.05)
					}
				})
			})
		})
	}
}

// TestBursts spends credits, by I/Os and by bytes, and gains them again.
func TestBursts(t *testing.T) {
	for name, x := range map[string]struct {
		spec        machine.Spec
		size        int64
		share       float64 // of the credits: what is left for the burst
		burst, base int64   // I/Os a second
		lasts       int     // seconds
	}{
		"gp2": {machine.Spec{Size: 100, Type: machine.TypeGP2}, 4 * kib, 0.004, 3000, 300, 8},
		"st1": {machine.Spec{Size: 1024, Type: machine.TypeST1}, mib, 0.002, 250, 40, 10},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := qos.New(&x.spec)
				require.Equal(t, 1.0, l.Balance(), "a new volume has them all")
				l.SetBalance(x.share)
				d := &demand{limiter: l, size: x.size}
				d.run(t, x.lasts+4, func(s int, ios, _ int64) {
					switch {
					case s < x.lasts-1:
						require.InEpsilon(t, x.burst, ios, 0.05, "second %d", s)
					case s > x.lasts+1:
						require.InEpsilon(t, x.base, ios, 0.05, "second %d", s)
						require.Less(t, l.Balance(), 0.0001)
					}
				})
				time.Sleep(time.Hour)
				require.Greater(t, l.Balance(), 0.1)
			})
		})
	}
}

// TestWhatCounts counts I/Os by how long a volume of 100 IOPS takes for them.
func TestWhatCounts(t *testing.T) {
	ssd, hdd := machine.Spec{Size: 10, Type: machine.TypeIO1, IOPS: 100}, machine.Spec{Size: 16384, Type: machine.TypeST1}
	for name, x := range map[string]struct {
		spec       machine.Spec
		iops       int
		n, step    int64 // size, and distance from one to the next
		count, ios int
	}{
		"small, apart":        {ssd, 100, 4 * kib, mib, 1000, 1000},
		"small, in order":     {ssd, 100, 4 * kib, 4 * kib, 6400, 100},
		"large":               {ssd, 100, mib, 2 * mib, 100, 400},
		"of a size":           {ssd, 100, 256 * kib, 512 * kib, 400, 400},
		"on a slow disk":      {hdd, 500, mib, 2 * mib, 1000, 1000},
		"there, in order":     {hdd, 500, 16 * kib, 16 * kib, 64000, 1000},
		"there, and too much": {hdd, 500, mib + 1, 2 * mib, 1000, 2000},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := qos.New(&x.spec)
				began := time.Now()
				for i := range int64(x.count) {
					require.NoError(t, l.Wait(t.Context(), false, i*x.step, x.n))
				}
				want := float64(x.ios) / float64(x.iops)
				require.InDelta(t, want, time.Since(began).Seconds(), 0.05+0.01*want)
			})
		})
	}
}

func TestCanceledCostsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := qos.New(&machine.Spec{Size: 10, Type: machine.TypeIO1, IOPS: 100})
		for range 100 {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Millisecond)
			err := l.Wait(ctx, true, 0, 16*mib)
			cancel()
			require.ErrorIs(t, err, context.DeadlineExceeded)
		}
		began := time.Now()
		require.NoError(t, l.WaitOne(t.Context()))
		require.Less(t, time.Since(began), 20*time.Millisecond)
	})
}

// TestBalanceOutlivesAChange sees that a modification neither gives credits away
// nor takes them.
func TestBalanceOutlivesAChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := qos.New(&machine.Spec{Size: 100, Type: machine.TypeGP2})
		l.SetBalance(0.25)
		l.Set(&machine.Spec{Size: 200, Type: machine.TypeGP2})
		require.InDelta(t, 0.25, l.Balance(), 0.001)
		l.Set(&machine.Spec{Size: 200, Type: machine.TypeST1})
		require.InDelta(t, 0.25, l.Balance(), 0.001)
		l.Set(&machine.Spec{Size: 200, Type: machine.TypeGP3, IOPS: 3000, Throughput: 125})
		require.Equal(t, 1.0, l.Balance())
	})
}
