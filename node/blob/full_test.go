package blob

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// "No space" makes a mount give up, so it is said only if the full disks alone are the cause.
func TestNoSpaceOnlyIfFullDisksRuleOutEveryGroup(t *testing.T) {
	// A letter a disk: . is well, F reports that it is full, f is full and has not told yet,
	// ? has no heartbeat, x refuses connections.
	for disks, want := range map[string]store.ErrKind{
		"..????": store.KindUnavailable,
		".xxx..": store.KindUnavailable,
		"F.....": store.KindNoSpace,
		"f.....": store.KindNoSpace,
		"F?????": store.KindNoSpace,
		"f.??..": store.KindNoSpace,
		"FFF...": store.KindNoSpace,
		"FFF???": store.KindNoSpace,
		"FFf...": store.KindNoSpace,
		"ffffff": store.KindNoSpace,
	} {
		b, beats := newBench(t, 2), &pb.HeartbeatReply{}
		b.fake.full = map[placement.DiskID]bool{}
		for i, state := range disks {
			id, beat := uint32(i+1), &pb.DiskBeat{Disk: uint32(i + 1)}
			b.fake.full[placement.DiskID(id)], b.fake.down[placement.NodeID(id)] = state == 'f', state == 'x'
			if state == 'F' {
				beat.Health = uint32(data.Full)
			}
			if state != '?' {
				beats.Nodes, beats.Disks = append(beats.Nodes, &pb.NodeLiveness{Node: id}), append(beats.Disks, beat)
			}
		}
		b.live.Set(beats, time.Now())
		_, err := b.Put(t.Context(), owner, store.ClassStandard, b.payload(placement.SmallBlob))
		require.Equal(t, want, store.KindOf(err), "%s: %v", disks, err)
	}
}

func TestWritesPassADiskWithoutDescriptors(t *testing.T) {
	b, beats := newBench(t, 2), &pb.HeartbeatReply{}
	for id := uint32(1); id <= 6; id++ {
		beats.Nodes, beats.Disks = append(beats.Nodes, &pb.NodeLiveness{Node: id}), append(beats.Disks, &pb.DiskBeat{Disk: id})
	}
	beats.Disks[0].Health, beats.Disks[0].Starved = uint32(data.Full), true
	b.live.Set(beats, time.Now())
	_, err := b.Put(t.Context(), owner, store.ClassStandard, b.payload(placement.SmallBlob))
	require.NoError(t, err)
}
