package worker_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
)

// A scan finds a blob dead and waits for a read. Meanwhile a recovery may bring its reference back.
func TestVerdictsOfAnEarlierGenerationAreForgotten(t *testing.T) {
	o := startOne(t)
	n, blob := o.Node("a1"), o.blob(o.ns, "k").Blob
	// A node stops if it finds a generation whose fence it has not seen.
	_, err := rpc.RecoveryFence.Call(t.Context(), n.Fabric(), n.Fabric().Self(), &pb.LostNodes{Era: 1})
	require.NoError(t, err)
	_, err = n.Groups()[0].Propose(t.Context(), raftgroup.Command{Data: root.GenerationCommand(1, nil)})
	require.NoError(t, err)
	require.NoError(t, n.Root().AcceptRestore(t.Context()))

	require.NoError(t, n.Worker().DeleteFoundIn(t.Context(), 0, blob))
	require.True(t, o.stored()[blob])
	require.NoError(t, n.Worker().DeleteFoundIn(t.Context(), 1, blob))
	require.False(t, o.stored()[blob])
}
