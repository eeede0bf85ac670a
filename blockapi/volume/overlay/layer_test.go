package overlay_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/blockapi/volume/overlay"
	"github.com/cairn-storage/cairn/blockapi/volume/wal"
	"github.com/cairn-storage/cairn/internal/arena"
)

// A layer shows what the records in their order leave, byte by byte, and gives all
// memory back.
func TestLayerAgainstBytes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		arena.CheckLeaks(t)
		const size = 200
		var want [size]int // 0: nothing; else the byte plus one
		l := overlay.New()
		for i := range rapid.IntRange(1, 40).Draw(t, "records") {
			off := rapid.IntRange(0, size-1).Draw(t, "off")
			n := rapid.IntRange(1, size-off).Draw(t, "n")
			var r *wal.Record
			fill := 0
			if rapid.Bool().Draw(t, "bytes") {
				fill = i + 1
				p := arena.Get(n)
				copy(p, bytes.Repeat([]byte{byte(fill)}, n))
				r = wal.Bytes(int64(off), p, nil, nil)
			} else {
				r = wal.Zeroes(int64(off), int64(n), nil)
			}
			l.Insert(r)
			r.Release()
			for j := off; j < off+n; j++ {
				want[j] = fill + 1
			}
		}
		from := rapid.IntRange(0, size-1).Draw(t, "from")
		to := rapid.IntRange(from+1, size).Draw(t, "to")
		var got [size]int
		at := int64(from)
		for p := range l.Pieces(int64(from), int64(to)) {
			require.GreaterOrEqual(t, p.Off, at)
			require.Greater(t, p.End, p.Off)
			at = p.End
			for j := p.Off; j < p.End; j++ {
				got[j] = 1
				if b := p.Bytes(); b != nil {
					got[j] = int(b[j-p.Off]) + 1
				}
			}
		}
		require.LessOrEqual(t, at, int64(to))
		require.Equal(t, want[from:to], got[from:to])
		l.Release()
	})
}

func BenchmarkInsert(b *testing.B) {
	b.ReportAllocs()
	l := overlay.New()
	for i := range b.N {
		if i%8192 == 0 {
			l.Release()
			l = overlay.New()
		}
		r := wal.Zeroes(int64(i*2654435761%(1<<30))&^4095, 4096, nil)
		l.Insert(r)
		r.Release()
	}
}
