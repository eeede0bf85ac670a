package health

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// Nodes 2 and 3 are down, and the volume has no owner.
func TestTakeoverDoesNotWaitForRetiredDisks(t *testing.T) {
	replace := func(f *Facts, id uint32) { f.Disks[id-1].Admin = uint32(placement.DiskRetired) }
	remove := func(f *Facts, id uint32) {
		f.Disks[id-1].Admin = uint32(placement.DiskOut)
		f.Removed = append(f.Removed, &pb.NodeRow{Id: id, Name: f.nodeName(id), Zone: "a", Removed: true})
		f.Nodes = slices.DeleteFunc(f.Nodes, func(n *pb.NodeRow) bool { return n.Id == id })
	}
	for name, giveUp := range map[string]func(*Facts, uint32){"replaced": replace, "removed": remove} {
		t.Run(name, func(t *testing.T) {
			f := sixNodes(t)
			takeDown(f, 2, 3)
			journals := VolumeJournals{"vol-1": {{2, 3, 5}}}
			f.Volumes = VolumeLosses{Unreported: journals["vol-1"], Unowned: []string{"vol-1"}, Waiting: journals}
			stranded := func() []string { return (&view{f, build(f)}).strandedVolumes() }

			giveUp(f, 2)
			require.Equal(t, []string{"vol-1"}, stranded(), "disk 3 may return")
			require.Equal(t, []string{"vol-1"}, f.UnreadableJournals(journals))

			giveUp(f, 3)
			require.Empty(t, stranded())
			require.Empty(t, f.UnreadableJournals(journals))
			require.Contains(t, (&view{f, build(f)}).unownedAdvice(), "attach vol-1")
			require.Equal(t, []string{"vol-2"}, f.UnreadableJournals(VolumeJournals{"vol-2": {{2, 3}}}), "no replica is left")

			takeDown(f, 5)
			require.Equal(t, []string{"vol-1"}, f.UnreadableJournals(journals))
		})
	}
}
