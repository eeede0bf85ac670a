package root

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// removedReplica is the transport of node 1, whose root replica has been removed from the group
// and never gets another entry. Node 2 is at epoch 5.
type removedReplica struct{ fabric.Fabric }

func (removedReplica) Self() placement.NodeID { return 1 }

func (removedReplica) Call(ctx context.Context, to placement.NodeID, m fabric.Method, req *fabric.Message) (*fabric.Message, error) {
	var reply proto.Message = &pb.ReadNamesReply{Epoch: 5}
	if m == rpc.RootWatch.Number {
		var watch pb.WatchRequest
		if err := proto.Unmarshal(req.Head, &watch); err != nil {
			return nil, err
		}
		reply = (&pb.WatchReply{Epoch: 5})
		if to == 1 || watch.Epoch == 5 {
			reply = &pb.WatchReply{Epoch: watch.Epoch}
			if retry.Sleep(ctx, watchTime) != nil {
				return nil, ctx.Err()
			}
		}
	}
	head, err := proto.Marshal(reply)
	return &fabric.Message{Head: head}, err
}

// A node that is starting sends no heartbeats, so their replies cannot tell it that its view lags.
func TestStartingNodeLeavesItsRemovedReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := StartClient(ClientConfig{
			Fabric: removedReplica{}, Logger: slog.New(slog.DiscardHandler), Seeds: []placement.NodeID{1, 2},
			Beat: func() *pb.HeartbeatRequest { return nil },
		})
		defer c.Close()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		require.NoError(t, c.Sync(ctx))
	})
}
