package holder

import (
	"fmt"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/store"
)

// cpuMicros returns what the process has used.
func cpuMicros() float64 {
	var r syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &r)
	return float64(r.Utime.Nano()+r.Stime.Nano()) / 1e3
}

// BenchmarkAppend reports the CPU time that a record takes, with volumes that
// append batches, and drop what is 64 MiB old, as flushes do. Set TMPDIR to the
// disk to measure.
func BenchmarkAppend(b *testing.B) {
	for _, c := range []struct{ size, batch, volumes int }{{4 << 10, 1, 8}, {4 << 10, 8, 8}, {1 << 20, 1, 2}} {
		b.Run(fmt.Sprintf("%dKiB/batch%d", c.size>>10, c.batch), func(b *testing.B) {
			dir := filepath.Join(b.TempDir(), "disk")
			require.NoError(b, disk.Format(dir, disk.Identity{UUID: [16]byte{1}}))
			d, err := disk.Open(dir, disk.Options{})
			require.NoError(b, err)
			h, err := Open(d, Options{FileBytes: 32 << 20})
			require.NoError(b, err)
			var volumes []*volume
			for i := range c.volumes {
				volumes = append(volumes, newVolume(h, uint32(i+1), c.size, c.batch))
			}
			run := func(n int) {
				var wg sync.WaitGroup
				for _, v := range volumes {
					wg.Go(func() { require.NoError(b, v.append(n/c.batch/c.volumes+1)) })
				}
				wg.Wait()
			}
			run((384 << 20) / c.size) // the files are there, and in memory
			b.SetBytes(int64(c.size))
			b.ReportAllocs()
			b.ResetTimer()
			began, syncs := cpuMicros(), h.count.fsyncs.Load()
			run(b.N)
			b.ReportMetric((cpuMicros()-began)/float64(b.N), "cpu-µs/op")
			b.ReportMetric(float64(h.count.fsyncs.Load()-syncs)/float64(b.N), "fsyncs/op")
			b.StopTimer()
			require.NoError(b, h.Close())
			require.NoError(b, d.Close())
		})
	}
}

// volume appends, and drops its segments as they are flushed.
type volume struct {
	h   *Holder
	seg store.Segment
	lsn uint64
	b   Batch
}

const benchSegment = 16 << 20

func newVolume(h *Holder, num uint32, size, batch int) *volume {
	v := &volume{h: h, seg: store.Segment{Log: name(num), Number: 1, Start: 1}, lsn: 1}
	var rs []store.Record
	for i := range batch {
		r := store.Record{LSN: uint64(i), Head: make([]byte, 24), Body: make([]byte, size)}
		r.CRC = store.RecordSum(r.Head, r.Body)
		rs = append(rs, r)
	}
	v.b = Encode(rs)
	return v
}

func (v *volume) append(n int) error {
	for range n {
		if int(v.lsn-v.seg.Start)*v.b.size()/v.b.Count >= benchSegment {
			v.seg.Number, v.seg.Start = v.seg.Number+1, v.lsn
			if v.seg.Number > 4 {
				if err := v.h.Drop(bg, v.seg.Log, v.seg.Number-4); err != nil {
					return err
				}
			}
		}
		b := v.b
		b.LSN = v.lsn
		if err := v.h.Append(bg, v.seg, 1, b); err != nil {
			return err
		}
		v.lsn += uint64(b.Count)
	}
	return nil
}
