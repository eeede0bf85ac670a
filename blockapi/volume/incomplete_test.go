package volume

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// shardless stores every blob without its second shard.
type shardless struct{ store.Store }

func (s shardless) Put(ctx context.Context, owner store.Owner, class store.Class, payload []byte) (store.Placed, error) {
	placed, err := s.Store.Put(ctx, owner, class, payload)
	placed.Missing = 2
	return placed, err
}

func TestIncompleteBlobsAreListedUntilTheFlush(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		b := e.create(1)
		v := e.openDirect(b)
		require.NoError(t, write(v, 0, fill(machine.PageSize, 1), true))
		require.Empty(t, v.Stats().Incomplete)
		require.NoError(t, v.Close(ctx))

		cfg := e.config()
		cfg.Store = shardless{cfg.Store}
		v, err := Open(ctx, cfg, e.ns, b, false)
		require.NoError(t, err)
		require.NoError(t, v.announce(ctx))
		require.NoError(t, write(v, 0, fill(machine.PageSize, 2), true))
		listed := v.Stats().Incomplete
		require.Len(t, listed, 1)
		require.EqualValues(t, 2, listed[0].Missing)

		v.abandon()
		v, err = Open(ctx, e.config(), e.ns, b, true)
		require.NoError(t, err)
		require.Len(t, v.Stats().Incomplete, 1, "the next owner finds it in the journal")
		require.NoError(t, v.flushTo(ctx, v.log.Last()))
		require.Len(t, v.Stats().Incomplete, 1, "a status may have read the backlog just before")
		time.Sleep(2 * incompleteFor)
		require.Empty(t, v.Stats().Incomplete)
		require.NoError(t, v.Close(ctx))
	})
}
