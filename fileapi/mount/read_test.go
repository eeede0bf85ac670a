package mount

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store/memstore"
)

// A read that takes two maps does not join the end of a shorter file to the size of a longer one.
func TestFileGrowsBetweenTwoMapsOfARead(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		const off, first, second = mapUnit - 10, "short", ", and now it is longer"
		w := e.create(e.mount(), "f", 0)
		defer e.done(w)
		e.write(w, off, []byte(first))
		require.NoError(t, w.Sync(ctx))

		var armed atomic.Bool
		fs := e.mount(func(f *memstore.Faulty) {
			f.BeforeAsk = func(context.Context, []byte, []byte) error {
				if !armed.Swap(false) {
					return nil
				}
				e.write(w, off+int64(len(first)), []byte(second))
				return w.Sync(ctx)
			}
		})
		r := e.create(fs, "f", 0)
		defer e.done(r)
		require.Equal(t, first, string(e.read(r, off, len(first))))
		armed.Store(true)
		got := string(e.read(r, off, 100))
		armed.Store(false)
		require.Contains(t, []string{first, first + second}, got)
	})
}
