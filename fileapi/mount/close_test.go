package mount

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store/memstore"
)

// A renewal that is sent while Close waits for its reply learns that the session is over.
func TestCloseLeavesNoSessionBehind(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var slow atomic.Bool
		fs := e.mount(func(f *memstore.Faulty) {
			f.AfterDo = func(context.Context, []byte, []byte) error {
				if slow.CompareAndSwap(true, false) {
					time.Sleep(6 * time.Second) // over a third of the lease
				}
				return nil
			}
		})
		e.forget(fs)
		time.Sleep(time.Second)
		slow.Store(true)
		require.NoError(t, fs.Close(ctx))
		require.NoError(t, machine.NewClient(e.mem, e.ns).End(ctx, &machine.End{}))
	})
}
