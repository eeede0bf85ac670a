package host

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/arena"
)

// BenchmarkDevice is 4 KiB at a time, here and by way of another process, over volumes
// in memory.
func BenchmarkDevice(b *testing.B) {
	w := newWorld(b, 1)
	w.journals.SetFaults(nil)
	here, there := w.start("a"), w.start("b")
	defer func() { require.NoError(b, here.Close()); require.NoError(b, there.Close()) }()
	id := w.create(machine.Spec{Size: 256, Type: machine.TypeIO2, IOPS: 256_000})
	for name, p := range map[string]*process{"here": here, "elsewhere": there} {
		d, err := p.Open(b.Context(), id)
		require.NoError(b, err)
		defer d.Close()
		b.Run(name+"/write", func(b *testing.B) {
			b.ReportAllocs()
			for i := range b.N {
				require.NoError(b, d.Write(b.Context(), arena.Get(block), int64(i%1000)*block, false))
			}
		})
		b.Run(name+"/read", func(b *testing.B) {
			b.ReportAllocs()
			buf, holes := arena.Get(block), new(nbd.Holes)
			defer arena.Put(buf)
			for i := range b.N {
				holes.Reset()
				require.NoError(b, d.Read(b.Context(), buf, int64(i%1000)*block, holes))
			}
		})
	}
}
