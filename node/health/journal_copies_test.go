package health

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
)

func TestLastJournalCopies(t *testing.T) {
	f := sixNodes(t)
	journals := VolumeJournals{"two": {{2, 4, 6}, {1, 3}}, "three": {{1, 3, 5}}, "elsewhere": {{2, 4}}}
	takeDown(f, 1)
	require.Empty(t, f.LastJournalCopies(journals, Loss{Nodes: []uint32{1}}))
	require.Empty(t, f.UnreadableJournals(journals))

	takeDown(f, 3)
	require.Equal(t, []string{"two"}, f.LastJournalCopies(journals, Loss{Nodes: []uint32{1}}), "the other replica may not return")
	require.Equal(t, []string{"two"}, f.LastJournalCopies(journals, Loss{Disks: []uint32{3}}))
	require.Empty(t, f.LastJournalCopies(journals, Loss{Nodes: []uint32{6}}), "it holds no part of what cannot be read")
	require.Equal(t, []string{"three", "two"}, f.UnreadableJournals(journals), "one of three replicas is too few")

	f.Beats[5].Journal = nil
	require.Equal(t, []string{"three", "two"}, f.LastJournalCopies(journals, Loss{Nodes: []uint32{1}}))
}

func TestVolumeThatNoNodeCanTakeOverIsUnavailable(t *testing.T) {
	for name, c := range map[string]struct {
		replicas []uint32
		want     Verdict
	}{
		"none of two":  {[]uint32{2, 3}, Unavailable},
		"one of three": {[]uint32{2, 3, 5}, Unavailable},
		"one of two":   {[]uint32{2, 5}, Degraded},
		"two of three": {[]uint32{2, 4, 5}, Degraded},
	} {
		t.Run(name, func(t *testing.T) {
			f := sixNodes(t)
			takeDown(f, 2, 3)
			segments := [][]uint32{c.replicas}
			f.Volumes = VolumeLosses{Unreported: segments, Unowned: []string{"vol-1"}, Waiting: VolumeJournals{"vol-1": segments}}
			s := Compute(f)
			require.Equal(t, c.want, s.Verdict, s.Summary)
			require.NoError(t, s.Serving(false), "S3 does not depend on volumes")
			if c.want == Unavailable {
				require.Equal(t, "journal-unavailable", s.Conditions[0].Name)
				require.Equal(t, Critical, s.Conditions[0].Severity)
				require.Contains(t, s.Summary, "vol-1")
			}
		})
	}
}

func TestUnflushedBlobsSurviveOneNodeForCertain(t *testing.T) {
	f := sixNodes(t)
	require.True(t, f.UnflushedBlobsSurvive(Loss{Nodes: []uint32{3}}))
	require.False(t, f.UnflushedBlobsSurvive(Loss{Nodes: []uint32{1, 2, 3}}))
}

func TestAdviceForAPathWhoseDiskHasMoved(t *testing.T) {
	f := sixNodes(t)
	f.Disks[0].Uuid = []byte{1}
	f.Nodes[0].Paths = []*pb.DiskPath{{Path: "/old", Expected: true, Problem: "it is empty"}, {Path: "/new", Expected: true, Uuid: []byte{1}}}
	found := findMissingPaths(&view{f, build(f)})
	require.Len(t, found, 1)
	require.Contains(t, found[0].Next, "remove /old from the disks in the configuration of a1")
}
