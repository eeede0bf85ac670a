package volume

import (
	"bytes"
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const scanStep = 1 << 20

// countedBlobs returns zeros for any blob, and counts what is read.
type countedBlobs struct {
	store.Blobs
	zeros            []byte
	rejectWhole      bool
	gets, bytes, out atomic.Int64
}

func (c *countedBlobs) Get(_ context.Context, ref store.Ref, _, n int) (*store.Bytes, error) {
	if c.rejectWhole && n == int(ref.Len) {
		c.gets.Add(1)
		return nil, errTest
	}
	c.gets.Add(1)
	c.bytes.Add(int64(n))
	c.out.Add(1)
	return store.NewBytes([][]byte{c.zeros[:n/3], c.zeros[n/3 : n]}, func() { c.out.Add(-1) }), nil
}

func TestScansFetchLittleInVain(t *testing.T) {
	const reads, blob = 4000, 4 * scanStep
	random := rand.New(rand.NewPCG(1, 2))
	inSequence := func(i int) int { return i }
	for name, c := range map[string]struct {
		step        func(i int) int
		live        int // steps of each blob
		rejectWhole bool
		gets, bytes float64 // at most, for each read
	}{
		"in sequence":       {step: inSequence, live: 4, gets: 0.26, bytes: 1.01},
		"out of order":      {step: func(i int) int { return i ^ 7 }, live: 4, gets: 0.26, bytes: 1.01},
		"random":            {step: func(int) int { return random.IntN(reads) }, live: 4, gets: 1, bytes: 1},
		"a hot region":      {step: func(int) int { return random.IntN(12) }, live: 4, gets: 1, bytes: 1.01},
		"strides":           {step: func(i int) int { return 4 * i }, live: 4, gets: 1, bytes: 1},
		"mostly dead blobs": {step: inSequence, live: 1, gets: 1, bytes: 1.02 + 1.0/unusedShare},
		"only ranges work":  {step: inSequence, live: 4, rejectWhole: true, gets: 1.01, bytes: 1},
	} {
		t.Run(name, func(t *testing.T) {
			blobs := &countedBlobs{zeros: make([]byte, blob), rejectWhole: c.rejectWhole}
			s := scanner{Blobs: blobs, memory: NewCache(512 << 20).scans}
			for i := range reads {
				step := c.step(i)
				s.follow(1<<40, 4096) // a filesystem's metadata
				s.follow(int64(step)*scanStep, scanStep)
				b, err := s.Get(ctx, store.Ref{Len: blob, CRC: uint32(step / c.live)}, step%c.live*scanStep, scanStep)
				require.NoError(t, err)
				require.Equal(t, scanStep, b.Len())
				b.Release()
			}
			require.LessOrEqual(t, float64(blobs.gets.Load())/reads, c.gets)
			require.LessOrEqual(t, float64(blobs.bytes.Load())/scanStep/reads, c.bytes)
			s.stop()
			require.Zero(t, blobs.out.Load())
			require.True(t, s.memory.TryAcquire(64<<20))
		})
	}
}

func TestScanReturnsCurrentBytes(t *testing.T) {
	bothWays(t, func(t *testing.T, e *env) {
		want := make([]byte, scanAfter+2*machine.ChunkSize)
		rand.NewChaCha8([32]byte{}).Read(want)
		b := e.create(1)
		v := e.open(b)
		for off := 0; off < len(want); off += machine.ChunkSize {
			require.NoError(t, write(v, int64(off), want[off:][:machine.ChunkSize], false))
		}
		require.NoError(t, v.Close(ctx))
		v = e.open(b)
		defer v.abandon()
		v.ahead.stop()
		check := func(off int) {
			assert.True(t, bytes.Equal(want[off:][:scanStep], e.read(v, int64(off), scanStep)), "at %d", off)
		}
		e.read(v, 0, scanAfter)
		check(scanAfter)
		held := func() int {
			v.scan.mu.Lock()
			defer v.scan.mu.Unlock()
			return len(v.scan.held)
		}
		require.Equal(t, 1, held())
		const changed = scanAfter + scanStep + machine.PageSize
		copy(want[changed:], fill(machine.PageSize, 7))
		require.NoError(t, write(v, changed, fill(machine.PageSize, 7), false))
		var readers sync.WaitGroup
		for off := scanAfter + scanStep; off < len(want); off += scanStep {
			readers.Go(func() { check(off) })
		}
		readers.Wait()
		time.Sleep(2 * scanHold)
		require.Zero(t, held())
	})
}
