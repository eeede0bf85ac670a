package root

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
)

func TestLastKnownOutlastsALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var live, restarted Live
		leader := newBeats()
		beat := func(term uint64, node uint32, disks ...*pb.DiskBeat) *pb.HeartbeatReply {
			reply := leader.take(&pb.HeartbeatRequest{Node: node, Disks: disks}, "", term, time.Now())
			live.Set(reply, time.Now())
			return reply
		}
		beat(1, 2, &pb.DiskBeat{Disk: 2, Used: 7})
		restarted.Set(beat(2, 1), time.Now())
		require.Equal(t, Up, live.LastKnown(2).State, "its heartbeat may be on its way")
		require.Equal(t, Unknown, restarted.LastKnown(2).State)

		time.Sleep(suspectAfter)
		beat(2, 1)
		require.Equal(t, Suspect, live.LastKnown(2).State)
		time.Sleep(downAfter - suspectAfter)
		require.Equal(t, Suspect, live.LastKnown(2).State, "the leader may have heard it since")
		restarted.Set(beat(2, 1), time.Now())
		down := live.LastKnown(2)
		require.Equal(t, Down, down.State)
		require.EqualValues(t, 7, down.Disk(2).GetUsed())
		require.Equal(t, Down, restarted.LastKnown(2).State)

		time.Sleep(time.Hour)
		beat(3, 1)
		require.Equal(t, down, live.LastKnown(2), "an election does not revive it")
		state, _ := live.Node(2)
		require.Equal(t, Unknown, state, "repair and takeover go by this leader alone")
		require.Nil(t, live.Disk(2))

		beat(3, 2)
		require.Equal(t, Up, live.LastKnown(2).State)
		require.Nil(t, live.LastKnown(2).Disk(2), "it has not opened the disk")
	})
}

func TestAnOldRecordIsNoEvidence(t *testing.T) {
	var live Live
	for _, picture := range []struct {
		at    time.Time
		nodes []*pb.NodeLiveness
	}{
		{time.Now().Add(-time.Hour), []*pb.NodeLiveness{{Node: 1}, {Node: 2}}},
		{time.Now(), []*pb.NodeLiveness{{Node: 1}}}, // of the first leader after an hour without a quorum
	} {
		live.Set(&pb.HeartbeatReply{BeganMs: picture.at.UnixMilli(), Nodes: picture.nodes}, picture.at)
	}
	require.Equal(t, Unknown, live.LastKnown(2).State)
}
