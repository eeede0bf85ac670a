package meta

import (
	"context"
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// gatedPins is a machine whose opPin is new in the latest cluster version.
type gatedPins struct{ oneRef }

func (gatedPins) Requires(cmd []byte) version.Cluster {
	if cmd[0] == opPin {
		return version.Max
	}
	return 0
}

func TestLeaderRejectsACommandOfALaterClusterVersion(t *testing.T) {
	f := fabric.NewNetwork().Join(1)
	defer f.Close()
	rpc.RootReadNames.Handle(f, func(context.Context, fabric.Peer, *pb.ReadNamesRequest) (*pb.ReadNamesReply, error) {
		return &pb.ReadNamesReply{}, nil // the empty view is current
	})
	b := newBench(t)
	b.srv.machines[store.KindObject] = gatedPins{}
	b.srv.Root = root.StartClient(root.ClientConfig{
		Fabric: f, Logger: slog.New(slog.DiscardHandler), Seeds: []placement.NodeID{1},
		Beat: func() *pb.HeartbeatRequest { return nil },
	})
	defer b.srv.Root.Close()

	err := b.run(opPin, "c", []byte("new"))
	require.Equal(t, version.Reason, store.ReasonOf(err), "%v", err)
	require.NoError(t, b.run(opUnref, "c", nil))
}
