package mount

import (
	"bytes"
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// A database's log is written and synced faster than a chunk can be copied.
func TestCompactionWaitsForABusyChunk(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var copies atomic.Int64
		a := e.mount(func(f *memstore.Faulty) {
			f.BeforePut = func(context.Context, store.Owner, []byte) error {
				copies.Add(1)
				time.Sleep(10 * time.Millisecond)
				return nil
			}
		})
		const step = 4 << 10
		data, f := noise(1, 300*step), e.create(a, "log", 0)
		for at := 0; at < len(data); at += step {
			e.write(f, int64(at), data[at:at+step])
			require.NoError(t, f.Sync(ctx))
			time.Sleep(3 * time.Millisecond)
		}
		time.Sleep(3 * quietTime)
		require.EqualValues(t, 2, copies.Load(), "one that loses, and one at the end")
		m, err := a.rows.Map(ctx, f.n.no, 0, uint64(len(data)))
		require.NoError(t, err)
		require.Len(t, m.Chunks[0].Extents, 1)
		require.True(t, bytes.Equal(data, e.read(f, 0, len(data))))
		e.done(f)
	})
}
