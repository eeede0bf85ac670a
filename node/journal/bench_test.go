package journal

import (
	"fmt"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// cpuMicros returns what the process has used.
func cpuMicros() float64 {
	var r syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &r)
	return float64(r.Utime.Nano()+r.Stime.Nano()) / 1e3
}

// BenchmarkAppendRemote reports the CPU time, of both ends, that a record of 4 KiB
// takes on its way to a holder of another node, with volumes that append at once.
func BenchmarkAppendRemote(b *testing.B) {
	for _, c := range []struct{ volumes, batch int }{{1, 1}, {8, 1}, {32, 1}, {8, 8}, {1, 32}} {
		b.Run(fmt.Sprintf("volumes%d/batch%d", c.volumes, c.batch), func(b *testing.B) {
			client := journals(b, true)
			run := func(n int) {
				var wg sync.WaitGroup
				for v := range c.volumes {
					wg.Go(func() { require.NoError(b, appendAll(client, uint32(v+1), n/c.volumes/c.batch+1, c.batch)) })
				}
				wg.Wait()
			}
			run(8000) // the files are there, and the connections
			b.ResetTimer()
			began := cpuMicros()
			run(b.N)
			b.ReportMetric((cpuMicros()-began)/float64(b.N), "cpu-µs/op")
		})
	}
}

// appendAll writes n batches of records, in segments that are dropped behind it.
func appendAll(c *Client, num uint32, n, batch int) error {
	seg := store.Segment{Log: store.Log{NS: 1, Num: num}, Number: 0, Start: 1}
	records, lsn := make([]store.Record, batch), uint64(1)
	body := make([]byte, 4096)
	sum := store.RecordSum(body[:24], body)
	for i := range n {
		if i%1000 == 0 {
			if err := c.Drop(bg, 2, seg.Log, seg.Number); err != nil {
				return err
			}
			seg.Number, seg.Start = seg.Number+1, lsn
		}
		for j := range records {
			records[j] = store.Record{LSN: lsn, CRC: sum, Head: body[:24], Body: body}
			lsn++
		}
		if err := c.Append(bg, 2, seg, 1, records); err != nil {
			return err
		}
	}
	return c.Drop(bg, 2, seg.Log, store.ForgetLog)
}
