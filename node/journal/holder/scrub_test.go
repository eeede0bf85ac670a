package holder

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/diskfs/memfs"
	"github.com/cairn-storage/cairn/store"
)

func scrubAll(t *testing.T, h *Holder) (found []Range) {
	var read int64
	require.NoError(t, h.Scrub(bg, func(n int64) { read += n }, func(r Range, _ error) { found = append(found, r) }))
	require.Equal(t, h.Stats().Live, read)
	return found
}

// Each frame of a segment is damaged in turn, in its header or in a body, and is found by
// the running process or after a restart. The repair survives a loss of power.
func TestScrubFindsAndRepairs(t *testing.T) {
	const frames, perFrame = 3, 2
	var records []store.Record
	var want []string
	for lsn := uint64(1); lsn <= frames*perFrame; lsn++ {
		want = append(want, fmt.Sprint("record ", lsn))
		records = append(records, body(lsn, want[lsn-1]))
	}
	oneByOne := func(lsn uint64) (*store.Records, error) { return store.NewRecords(records[lsn-1:lsn], nil), nil }
	for i := range frames * 4 {
		frame, header, restart := i/4, i&1 != 0, i&2 != 0
		t.Run(fmt.Sprintf("frame %d header %t restart %t", frame, header, restart), func(t *testing.T) {
			d := &testDisk{fs: memfs.New()}
			h, seg := open(t, d, 1), segmentOf(1, 1, 1)
			for n := 0; n < len(records); n += perFrame {
				require.NoError(t, h.Append(bg, seg, 1, Encode(records[n:n+perFrame])))
			}
			require.NoError(t, h.Sync(bg))
			require.NoError(t, h.rest(bg, true))
			require.Empty(t, scrubAll(t, h))

			r := h.logs[seg.Log].segments[0].runs[frame]
			off := int64(r.off + r.size - 1)
			if header {
				off = int64(r.off) + 20
			}
			d.fs.Flip(fileName(r.file), off)
			if restart {
				require.NoError(t, h.Close())
				h = open(t, d, 1)
			}
			found := scrubAll(t, h)
			require.Len(t, found, 1)
			require.Equal(t, [2]uint64{r.lsn, r.end()}, [2]uint64{found[0].From, found[0].To})

			forged := body(r.lsn, "other")
			forged.CRC++
			require.Error(t, h.Repair(bg, found[0], func(lsn uint64) (*store.Records, error) {
				return store.NewRecords([]store.Record{forged, records[r.lsn]}, nil), nil
			}))
			require.NoError(t, h.Repair(bg, found[0], oneByOne))
			require.Empty(t, scrubAll(t, h))

			after := d.keepNone()
			require.NoError(t, h.Abandon())
			h = open(t, after, 2)
			defer h.Close()
			require.NoError(t, h.Damage())
			require.Empty(t, scrubAll(t, h))
			require.Equal(t, want, readAll(t, h, seg.Log, 1, 1))
		})
	}
}

func TestDroppedSegmentNeedsNoRepair(t *testing.T) {
	d := &testDisk{fs: memfs.New()}
	h, seg := open(t, d, 1), segmentOf(1, 1, 1)
	defer h.Close()
	require.NoError(t, h.Append(bg, seg, 1, Encode([]store.Record{body(1, "record")})))
	r := h.logs[seg.Log].segments[0].runs[0]
	d.fs.Flip(fileName(r.file), int64(r.off))
	found := scrubAll(t, h)
	require.Len(t, found, 1)
	require.NoError(t, h.Repair(bg, found[0], func(uint64) (*store.Records, error) {
		require.NoError(t, h.Drop(bg, seg.Log, 1))
		return store.NewRecords([]store.Record{body(1, "record")}, nil), nil
	}))
	require.Zero(t, h.Stats().Live)
}
