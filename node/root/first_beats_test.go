package root

import (
	"context"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestANodeThatStartsUnderANewLeaderRepeatsItsHeartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fabric.NewNetwork().Join(1)
		defer f.Close()
		leader := newBeats()
		var sent atomic.Int64
		rpc.RootHeartbeat.Handle(f, func(_ context.Context, _ fabric.Peer, r *pb.HeartbeatRequest) (*pb.HeartbeatReply, error) {
			sent.Add(1)
			return leader.take(r, "", 1, time.Now()), nil
		})
		var registered atomic.Bool
		c := StartClient(ClientConfig{
			Fabric: f, Logger: slog.New(slog.DiscardHandler), Seeds: []placement.NodeID{1},
			Beat: func() *pb.HeartbeatRequest {
				if !registered.Load() {
					return nil
				}
				return &pb.HeartbeatRequest{Node: 1}
			},
		})
		defer c.Close()
		var rows []*pb.Row
		for id := uint32(1); id <= 3; id++ {
			rows = append(rows, &pb.Row{Key: keyU32(colNode, id), Value: EncodeRow(&pb.NodeRow{Id: id})})
		}
		require.NoError(t, c.view.Update(rows, 1, true))
		registered.Store(true)

		time.Sleep(BeatInterval / 3)
		leader.take(&pb.HeartbeatRequest{Node: 2, Disks: []*pb.DiskBeat{{Disk: 2}}}, "", 1, time.Now())
		time.Sleep(repeatInterval)
		require.NotNil(t, c.live.Reachable(2, 2))

		time.Sleep(suspectAfter + BeatInterval)
		sent.Store(0)
		time.Sleep(10 * BeatInterval)
		require.EqualValues(t, 10, sent.Load(), "a node that stays silent causes no more repeats")
	})
}
