package blob

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// A new leader of the root group has heard no node yet. A put waits for their heartbeats.
func TestPutWaitsForTheFirstHeartbeats(t *testing.T) {
	b := newBench(t, 2)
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
