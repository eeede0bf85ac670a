package health

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestFailedDisksAreNotFull(t *testing.T) {
	failed, full := &pb.DiskBeat{Health: uint32(data.Failed)}, &pb.DiskBeat{Health: uint32(data.Full)}
	starved := &pb.DiskBeat{Health: uint32(data.Full), Starved: true}
	for name, c := range map[string]struct {
		beats []*pb.DiskBeat
		full  bool
	}{
		"all failed":     {[]*pb.DiskBeat{failed, failed, failed}, false},
		"most failed":    {[]*pb.DiskBeat{failed, failed, full}, false},
		"no descriptors": {[]*pb.DiskBeat{starved, starved, starved}, false},
		"most full":      {[]*pb.DiskBeat{failed, full, full}, true},
		"all full":       {[]*pb.DiskBeat{full, full, full}, true},
	} {
		f := wellCluster(t, "a1", "b1", "c1")
		for i, beat := range c.beats {
			b := f.Beats[placement.DiskID(i+1)]
			b.Health, b.Starved = beat.Health, beat.Starved
		}
		s := Compute(f)
		require.Equal(t, Unavailable, s.Verdict, name)
		require.Equal(t, c.full, slices.ContainsFunc(s.Conditions, func(c Condition) bool { return c.Name == "cluster-full" }), name)
	}
}

func TestNoAdviceDeletesWhatFailedDisksHold(t *testing.T) {
	f := wellCluster(t, "a1", "b1", "c1")
	for id, beat := range f.Beats {
		beat.Health = uint32(data.Failed)
		r := f.Reports[placement.NodeID(id)]
		r.UsedPgs = []uint32{uint32(f.PGs[0].ID)}
		r.Disks[0].Bad = 1
		r.Disks[0].Scrub = &pb.ScrubReport{Mend: &pb.MendReport{Lost: 1}}
	}
	f.Volumes.Unreadable, f.Volumes.Blocked = []string{"vol-1"}, []string{"vol-2"}
	s := Compute(f)
	for _, name := range []string{"data-lost", "data-unreadable", "data-unwritable", "journal-lost"} {
		require.Contains(t, conditionNamed(t, s, name).Next, "cairn disk reopen", name)
	}
	for _, c := range s.Conditions {
		require.NotContains(t, c.Next, "delete", c.Name)
	}
}

func TestWaitForTheMirrorIsUnavailable(t *testing.T) {
	f := oneMachine(t, 3)
	f.LiveAge = time.Minute
	f.Reports[1].Stalls = []*pb.StallReport{{ForMs: 4000, Mirror: "/srv/disk1"}}
	s := Compute(f)
	require.Equal(t, Unavailable, s.Verdict)
	require.Error(t, s.Serving(true))
	require.Contains(t, conditionNamed(t, s, "metadata-disk-hung").What, "/srv/disk1")
	require.NotContains(t, conditionNamed(t, s, "root-silent").What, "continue")
	for _, c := range s.Conditions {
		require.NotContains(t, c.What, "continue", c.Name)
		require.NotContains(t, c.Next, "cairn recover", c.Name)
	}
}
