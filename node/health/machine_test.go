package health

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// oneMachine returns a healthy node with so many disks.
func oneMachine(t *testing.T, disks uint32) *Facts {
	f := wellCluster(t, "a1")
	for id := uint32(2); id <= disks; id++ {
		f.Disks = append(f.Disks, &pb.DiskRow{Id: id, Node: 1, Bytes: 1 << 30})
		f.Beats[placement.DiskID(id)] = &pb.DiskBeat{Disk: id, Free: 1 << 30, Journal: &pb.JournalBeat{}}
		f.Reports[1].Disks = append(f.Reports[1].Disks, &pb.DiskReport{Disk: id})
	}
	topo, err := f.Topology()
	require.NoError(t, err)
	f.Policies, err = placement.ChoosePolicies(topo)
	require.NoError(t, err)
	f.PGs, err = placement.Build(topo, f.Policies, placement.Counts(topo, f.Policies), 1)
	require.NoError(t, err)
	return f
}

func TestOneMachineTakesDataWhileTwoDisksRemain(t *testing.T) {
	for disks := uint32(2); disks <= 6; disks++ {
		f := oneMachine(t, disks)
		require.Equal(t, disks == 2, without(t, f).needsEveryDisk())
		for lost := uint32(1); lost <= disks; lost++ {
			o, err := f.Outlook(Loss{Disks: []uint32{lost}})
			require.NoError(t, err)
			require.Equal(t, disks > 2, o.TakesData(), "%d disks, without disk %d", disks, lost)
		}
	}
	o, err := oneMachine(t, 3).Outlook(Loss{Disks: []uint32{1, 2}})
	require.NoError(t, err)
	require.False(t, o.TakesData())
}

// Writers turn to copies once a heartbeat has told them that the disk hangs.
func TestAHungDiskOfThreeStopsWritesUntilWritersKnow(t *testing.T) {
	f := oneMachine(t, 3)
	f.Reports[1].Stalls = []*pb.StallReport{{Disk: 2, ForMs: 10_000}}
	require.True(t, without(t, f).rejectsData())
	f.Beats[2].Hung = true
	require.False(t, without(t, f).rejectsData())
	require.True(t, without(t, f).TakesData())
}

func TestThreeDisksWithoutCopiesNameTheStep(t *testing.T) {
	oneDisk := placement.Margin{After: [3]int{0, -1, -1}, Disks: 1}
	namesStep := func(c Condition) bool { return c.Name == "protection-below-hardware" }
	f := oneMachine(t, 3)
	s := Compute(f)
	require.Empty(t, writeClause(s, oneDisk))
	require.False(t, slices.ContainsFunc(s.Conditions, namesStep))

	f.Policies = f.Policies[:1]
	f.PGs = slices.DeleteFunc(f.PGs, func(pg placement.PG) bool { return pg.Policy != f.Policies[0].ID })
	s = Compute(f)
	require.Equal(t, "; the loss of a disk may leave it read-only", writeClause(s, oneDisk))
	i := slices.IndexFunc(s.Conditions, namesStep)
	require.GreaterOrEqual(t, i, 0)
	require.Contains(t, s.Conditions[i].What, "writes stop")
	require.Contains(t, s.Conditions[i].Next, "cairn apply --reencode")
}
