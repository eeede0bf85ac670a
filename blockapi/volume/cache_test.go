package volume

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

// A sieve has what was put last for each key, or nothing, and never more than its limit.
func TestSieve(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		in, limit := map[int]int{}, int64(rapid.IntRange(1, 30).Draw(t, "limit"))
		s := newSieve[int](limit, func(v int) { delete(in, v) })
		put := map[int]int{}
		for v := range rapid.IntRange(1, 100).Draw(t, "steps") {
			k := rapid.IntRange(0, 20).Draw(t, "key")
			switch rapid.IntRange(0, 3).Draw(t, "step") {
			case 0, 1:
				s.put(k, v, 1)
				put[k], in[v] = v, k
			case 2:
				if got, ok := s.get(k); ok {
					require.Equal(t, put[k], got)
				}
			case 3:
				s.remove(k)
				_, ok := s.get(k)
				require.False(t, ok)
			}
			require.LessOrEqual(t, int64(len(in)), limit)
			require.Len(t, s.mu.entries, len(in))
			require.EqualValues(t, len(in), s.mu.used)
		}
		s.clear()
		require.Empty(t, in)
	})
}

// What is read all the time stays while a volume is read from end to end.
func TestSieveKeepsWhatIsAskedFor(t *testing.T) {
	s := newSieve[int, int](100, nil)
	for i := range 10_000 {
		s.put(i+100, i, 1)
		for hot := range 50 {
			if _, ok := s.get(hot); !ok {
				require.Less(t, i, 100, "key %d went", hot)
				s.put(hot, hot, 1)
			}
		}
	}
}

// countGets counts the reads of blobs, and their bytes.
type countGets struct {
	store.Store
	mu    sync.Mutex
	count struct{ gets, pages int }
}

func (c *countGets) Get(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.count.gets++
	c.count.pages += n / machine.PageSize
	return c.Store.Get(ctx, ref, off, n)
}

// A read asks blobs for the pages that it needs and no others, and for each once.
func TestReadsOfBlobs(t *testing.T) {
	e := newEnv(t)
	b := e.create(1)
	v := e.open(b)
	const pages = 1024
	require.NoError(t, write(v, 0, fill(pages*machine.PageSize, 1), false))
	require.NoError(t, v.Close(ctx))
	cfg := e.config()
	c := &countGets{Store: e.mem}
	cfg.Store = c
	v, err := Open(ctx, cfg, e.ns, b, true)
	require.NoError(t, err)
	e.read(v, 700*machine.PageSize+100, 4096)
	e.read(v, 700*machine.PageSize+8000, 4096)
	require.Equal(t, "{1 1}", fmt.Sprint(c.count))
	e.read(v, 600*machine.PageSize+100, 40*machine.PageSize)
	require.Equal(t, "{2 42}", fmt.Sprint(c.count))

	// In sequence, large pieces come before they are asked for.
	before := c.count
	for at := int64(0); at < 500*machine.PageSize; at += 32 << 10 {
		e.read(v, at, 32<<10)
	}
	v.ahead.stop()
	require.Less(t, c.count.gets-before.gets, 20)
	require.Less(t, c.count.pages-before.pages, pages)
	require.NoError(t, v.Close(ctx))
}

// Prefetched pages are read without asking anybody.
func TestCacheReadsAhead(t *testing.T) {
	e := newEnv(t)
	b := e.create(1)
	v := e.open(b)
	require.NoError(t, write(v, 0, fill(1<<20, 1), false))
	require.NoError(t, v.flushTo(ctx, v.log.Last()))
	require.NoError(t, v.Cache(ctx, 0, 1<<20))
	e.store.SetFaults(func(string) (before, after error) { return errTest, nil })
	ended, cancel := context.WithCancel(ctx)
	cancel()
	require.NoError(t, v.Read(ended, make([]byte, 1<<20), 0, new(nbd.Holes)))
	e.store.SetFaults(nil)
	require.NoError(t, v.Close(ctx))
}

// What is in the cache is not read again because somebody reads it in sequence.
func TestNothingIsReadAheadTwice(t *testing.T) {
	e := newEnv(t)
	v := e.open(e.create(1))
	const size = 8 << 20
	require.NoError(t, write(v, 0, fill(size, 1), false))
	require.NoError(t, v.flushTo(ctx, v.log.Last()))
	require.NoError(t, v.Cache(ctx, 0, size))
	var gets atomic.Int32
	e.store.SetFaults(func(call string) (before, after error) {
		if call == "get" {
			gets.Add(1)
		}
		return nil, nil
	})
	for range 3 {
		for at := int64(0); at < size; at += 64 << 10 {
			e.read(v, at, 64<<10)
		}
	}
	v.ahead.stop()
	require.Zero(t, gets.Load())
	require.NoError(t, v.Close(ctx))
}

// A client with several long reads in flight reads ahead by itself.
func TestConcurrentLongReadsAreNotReadAhead(t *testing.T) {
	e := newEnv(t)
	v := e.open(e.create(1))
	v.ahead.long.Add(1) // another one is running
	for at := int64(0); at < 4*leastAhead; at += leastAhead {
		e.read(v, at, leastAhead)
	}
	require.Zero(t, v.ahead.upto)
	v.ahead.long.Add(-1)
	e.read(v, 4*leastAhead, leastAhead)
	require.Positive(t, v.ahead.upto)
	require.NoError(t, v.Close(ctx))
}

// Who gives up while a piece is read ahead does not wait for it, nor ask again and again.
func TestWaitForWhatIsReadAhead(t *testing.T) {
	a := &ahead{upto: 1 << 20, running: make(chan struct{})}
	ended, cancel := context.WithCancel(ctx)
	cancel()
	require.False(t, a.wait(ended, 0))
	close(a.running)
	require.True(t, a.wait(ctx, 0))
	require.False(t, a.wait(ctx, 1<<20))
}
