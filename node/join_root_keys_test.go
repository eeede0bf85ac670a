package node

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

func TestANodeWithAnotherRootKeyDoesNotJoin(t *testing.T) {
	t.Parallel()
	c := startProcesses(t, "a1")
	c.nodes[0].AddToReport(func(r *pb.ReportReply) {
		r.RootKeys = &pb.RootKeyReport{Keys: []*pb.RootKeyState{
			{Name: "old", Configured: true}, {Name: "new", Configured: true}, {Name: "cluster", Configured: true}, {Name: "lost"},
		}}
	})
	cfg := configOf(t, c.dir, "b1", "b")
	for _, keys := range [][]string{{"other", "cluster"}, {"cluster"}, {"lost", "old", "cluster"}, {"new", "cluster"}} {
		err := Join(t.Context(), cfg, c.token, keys...)
		require.ErrorContains(t, err, "root key", keys)
		require.Equal(t, store.KindConflict, store.KindOf(err))
	}
	require.Len(t, c.nodes[0].Root().View().Nodes(), 1)
	require.NoError(t, Join(t.Context(), cfg, c.token, "new", "old", "cluster"), "a rotation is in progress")
}
