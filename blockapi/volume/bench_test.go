package volume

import (
	"context"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// quickJournals are holders that cost nothing.
type quickJournals struct{ store.Journals }

func (quickJournals) Append(context.Context, uint32, store.Segment, uint64, []store.Record) error {
	return nil
}

// Sync names no life, so nobody asks what the holder has.
func (quickJournals) Sync(context.Context, uint32) (uint64, error) { return 0, nil }

func cpu() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// bench runs f by so many clients and reports the CPU time of an operation, which a busy
// machine changes least.
func bench(b *testing.B, clients int, size int64, f func(v *Volume, i int64)) {
	e := newEnv(b)
	cfg := e.config()
	cfg.Journals = quickJournals{e.journals}
	v, err := Open(ctx, cfg, e.ns, e.create(1), true)
	require.NoError(b, err)
	const warm = 1000
	for i := range int64(warm) {
		f(v, i)
	}
	require.NoError(b, v.flushTo(ctx, v.log.Last()))
	b.SetBytes(size)
	b.ReportAllocs()
	b.ResetTimer()
	began := cpu()
	var next atomic.Int64
	done := make(chan struct{})
	for range clients {
		go func() {
			defer func() { done <- struct{}{} }()
			for {
				i := next.Add(1)
				if i > int64(b.N) {
					return
				}
				f(v, i)
			}
		}()
	}
	for range clients {
		<-done
	}
	b.ReportMetric(float64(cpu()-began)/float64(b.N)/1000, "cpu-µs/op")
	b.StopTimer()
	v.abandon()
}

func benchWrite(b *testing.B, clients, size int) {
	bench(b, clients, int64(size), func(v *Volume, i int64) {
		if v.Write(ctx, arena.Get(size), i*2654435761%(64<<20)&^int64(size-1), false) != nil {
			b.Error("a write failed")
		}
	})
}

func benchRead(b *testing.B, clients, size int) {
	var filled atomic.Bool
	bench(b, clients, int64(size), func(v *Volume, i int64) {
		if filled.CompareAndSwap(false, true) {
			p := arena.Get(8 << 20)
			for i := range p {
				p[i] = 1
			}
			require.NoError(b, v.Write(ctx, p, 0, false))
			require.NoError(b, v.flushTo(ctx, v.log.Last()))
		}
		p := arena.Get(size)
		defer arena.Put(p)
		var holes nbd.Holes
		if v.Read(ctx, p, i*2654435761%(8<<20)&^int64(size-1), &holes) != nil {
			b.Error("a read failed")
		}
	})
}

func BenchmarkWrite4K(b *testing.B)      { benchWrite(b, 32, 4<<10) }
func BenchmarkWrite4KAlone(b *testing.B) { benchWrite(b, 1, 4<<10) }
func BenchmarkWrite1M(b *testing.B)      { benchWrite(b, 4, 1<<20) }
func BenchmarkRead4K(b *testing.B)       { benchRead(b, 32, 4<<10) }
func BenchmarkRead1M(b *testing.B)       { benchRead(b, 4, 1<<20) }
