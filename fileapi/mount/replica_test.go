package mount

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// A replica is refused for writing when it is opened, not when what was written is lost; and is
// not once its replication was ended.
func TestReplicasAreReadOnly(t *testing.T) {
	bubble(t, func(t *testing.T, e *env) {
		rows := machine.NewClient(e.mem, e.ns)
		require.NoError(t, rows.MakeReplica(ctx, &machine.MakeReplica{Of: e.ns + 1}))
		fs := e.mount()
		for range 2 * patience {
			require.NoError(t, fs.Access(ctx, &machine.Caller{}, machine.Root, machine.MayRead))
			requireFails(t, fs.Access(ctx, &machine.Caller{}, machine.Root, machine.MayWrite), store.KindDenied, machine.ReasonReadOnly)
		}
		require.NoError(t, rows.Release(ctx))
		require.NoError(t, fs.Access(ctx, &machine.Caller{}, machine.Root, machine.MayWrite))
		e.write(e.create(fs, "new", 0), 0, []byte("text"))
	})
}
