package mount

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestMountReadsBeforeItHasASession(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		var quorum atomic.Bool
		began := time.Now()
		fs := e.mount(func(f *memstore.Faulty) {
			f.BeforeDo = func(context.Context, []byte, []byte) error {
				if quorum.Load() {
					return nil
				}
				return &store.Error{Kind: store.KindUnavailable, Reason: store.ReasonNoQuorum}
			}
		})
		require.Less(t, time.Since(began), 3*time.Second)
		_, err := fs.Attr(ctx, machine.Root)
		require.NoError(t, err)
		require.Equal(t, noSession, fs.Session())

		time.AfterFunc(time.Minute, func() { quorum.Store(true) })
		_, f, err := fs.Create(ctx, &machine.Make{Dir: machine.Root, Name: "f", Type: machine.TypeFile, Mode: 0o644}, 0)
		require.NoError(t, err)
		require.NoError(t, f.Close())
		require.GreaterOrEqual(t, time.Since(began), time.Minute)
		require.NotEqual(t, noSession, fs.Session())
	})
}
