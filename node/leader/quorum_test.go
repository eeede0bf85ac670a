package leader

import (
	"cmp"
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// halfDown is a group of six in which the first three hang or refuse.
type halfDown struct {
	hang bool
	role raftgroup.Role // of the others
}

func (halfDown) locate(context.Context) (Target, error) {
	return Target{Group: 6, Members: []placement.NodeID{1, 2, 3, 4, 5, 6}}, nil
}

func (g halfDown) reach(ctx context.Context, node placement.NodeID) error {
	switch {
	case node > 3:
		return nil
	case g.hang:
		<-ctx.Done()
		return ctx.Err()
	}
	return &store.Error{Kind: store.KindUnavailable}
}

func (g halfDown) finder() *Finder {
	return newFinder(func(ctx context.Context, node placement.NodeID, _ raftgroup.GroupID) (raftgroup.Role, error) {
		return g.role, g.reach(ctx, node)
	})
}

func TestNoQuorumIsReportedWithinFiveSeconds(t *testing.T) {
	for _, g := range []halfDown{{}, {hang: true}, {role: raftgroup.Reads}, {hang: true, role: raftgroup.Reads}} {
		synctest.Test(t, func(t *testing.T) {
			f := g.finder()
			for range 3 {
				began := time.Now()
				err := f.Call(t.Context(), g.locate, func(ctx context.Context, to placement.NodeID) error {
					return cmp.Or(g.reach(ctx, to), moved(""))
				})
				require.True(t, store.NoQuorum(err), "%+v: %v", g, err)
				require.ErrorContains(t, err, "3 of its 6 voters respond")
				require.Less(t, time.Since(began), 5*time.Second, "%+v", g)
			}
		})
	}
}

func TestReadsFindAReplicaThatServesThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, began := halfDown{hang: true, role: raftgroup.Reads}, time.Now()
		require.NoError(t, g.finder().Call(t.Context(), g.locate, g.reach))
		require.Less(t, time.Since(began), 2*time.Second)
	})
}

func TestALongElectionIsNotALostQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		require.NoError(t, newFinder(nobodyLeads).Call(t.Context(), three, func(context.Context, placement.NodeID) error {
			if time.Since(began) < 20*time.Second {
				return moved("")
			}
			return nil
		}))
	})
}
