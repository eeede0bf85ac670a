package remote

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// withRoom is a store that has so many bytes left.
type withRoom struct {
	store.Relay
	writable atomic.Uint64
}

func (s *withRoom) Space(context.Context, store.NS, capacity.Freshness) capacity.Space {
	return capacity.Space{Known: true, Writable: s.writable.Load()}
}

// The limit that df shows is the lower of the filesystem's and the cluster's.
func TestAMountSeesWhatTheClusterCanStore(t *testing.T) {
	ctx, st := t.Context(), &withRoom{Relay: memstore.New(fsm.New())}
	c := newCluster(t, st)
	c.filesystem("fs", "somebody")
	cl := c.open(c.root, "fs", c.node(st).Addr())
	inside := machine.NewClient(st, cl.NS())
	_, err := inside.Format(ctx, &machine.Format{Mode: 0o755})
	require.NoError(t, err)
	limit := func(writable uint64) uint64 {
		st.writable.Store(writable)
		s, err := machine.NewClient(cl, cl.NS()).Space(ctx, machine.Root)
		require.NoError(t, err)
		return s.Limit.Bytes
	}
	require.EqualValues(t, 1<<30, limit(1<<30))
	require.EqualValues(t, 1, limit(0), "0 would mean no limit")
	require.NoError(t, inside.SetLimit(ctx, &machine.SetLimit{Dir: machine.Root, Limit: machine.Usage{Bytes: 1 << 20}}))
	require.EqualValues(t, 1<<20, limit(1<<30))
	require.EqualValues(t, 4096, limit(4096))
}
