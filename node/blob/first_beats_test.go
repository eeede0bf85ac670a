package blob

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// A new leader of the root group has heard no node yet. On a node that has just started, a put waits
// for their heartbeats.
func TestPutWaitsForTheFirstHeartbeats(t *testing.T) {
	b := newBench(t, 2)
	*b.live = root.Live{}
	b.live.Set(&pb.HeartbeatReply{BeganMs: time.Now().UnixMilli()}, time.Now())
	heard := time.AfterFunc(300*time.Millisecond, func() {
		beats := &pb.HeartbeatReply{}
		for id := uint32(1); id <= 6; id++ {
			beats.Nodes, beats.Disks = append(beats.Nodes, &pb.NodeLiveness{Node: id}), append(beats.Disks, &pb.DiskBeat{Disk: id})
		}
		b.live.Set(beats, time.Now())
	})
	defer heard.Stop()
	_, err := b.Put(t.Context(), owner, store.ClassStandard, b.payload(1<<20))
	require.NoError(t, err)
}

// Nodes that the last leader knew to be up take shards before the new one has heard them.
func TestPutGoesOnUnderANewLeader(t *testing.T) {
	b := newBench(t, 2)
	b.live.Set(&pb.HeartbeatReply{BeganMs: time.Now().UnixMilli()}, time.Now())
	placed, err := b.Put(t.Context(), owner, store.ClassStandard, b.payload(1<<20))
	require.NoError(t, err)
	require.Zero(t, placed.Missing)
}

func TestPutAvoidsNodesThatTheNewLeaderHasMissed(t *testing.T) {
	b := newBench(t, 2)
	b.live.Set(&pb.HeartbeatReply{BeganMs: time.Now().Add(-firstBeats - time.Second).UnixMilli()}, time.Now())
	_, err := b.Put(t.Context(), owner, store.ClassStandard, b.payload(1<<20))
	require.Equal(t, store.KindUnavailable, store.KindOf(err))
}

// The last leader has stopped, and the node that it knew to be down is back but not heard yet.
func TestPutWaitsForTheFirstHeartbeatsAfterAFailedTry(t *testing.T) {
	b := newBench(t, 1)
	b.setLive(2)
	b.live.Set(&pb.HeartbeatReply{BeganMs: time.Now().UnixMilli()}, time.Now())
	b.fake.down[3] = true
	heard := time.AfterFunc(300*time.Millisecond, func() { b.setLive(3) })
	defer heard.Stop()
	_, err := b.Put(t.Context(), owner, store.ClassStandard, b.payload(1<<10))
	require.NoError(t, err)
}
