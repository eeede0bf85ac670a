package root

import (
	"context"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

func TestWaitReplicatedNeedsEveryVoter(t *testing.T) {
	s, ctx := start(t), t.Context()
	s.must(register("a1", "a", 1), nil)
	voters := func(members ...*pb.GroupMember) {
		s.view.mu.Lock()
		defer s.view.mu.Unlock()
		s.view.groups[uint32(Group)] = &pb.GroupRow{Members: members}
	}
	voters(&pb.GroupMember{Node: 1})
	require.NoError(t, s.WaitReplicated(ctx))

	s.must(register("b1", "b", 2), nil)
	voters(&pb.GroupMember{Node: 1}, &pb.GroupMember{Node: 2})
	err := s.WaitReplicated(ctx)
	require.True(t, store.Is(err, store.KindUnavailable))
	require.ErrorContains(t, err, "b1 is down or behind")
	require.NoError(t, s.WaitReplicatedToRunning(ctx))

	// The voter returns three entries behind, and applies one each time it is asked.
	want, _ := s.view.Epoch()
	var applied atomic.Uint64
	applied.Store(want - 3)
	b1 := s.net.Join(2)
	defer b1.Close()
	rpc.RootWatch.Handle(b1, func(_ context.Context, _ fabric.Peer, r *pb.WatchRequest) (*pb.WatchReply, error) {
		if len(r.After) == 0 {
			return nil, store.Errorf(store.KindUnavailable, "watch map", "not a replica")
		}
		return &pb.WatchReply{Epoch: applied.Add(1)}, nil
	})
	require.NoError(t, s.WaitReplicated(ctx))
	require.Equal(t, want, applied.Load())

	applied.Store(want - 3)
	require.NoError(t, s.WaitReplicatedToRunning(ctx))
	require.Equal(t, want, applied.Load(), "a voter that responds is waited for")
}
