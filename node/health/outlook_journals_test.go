package health

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const limitedByJournals = "survives the loss of 1 zone, no more (limited by volume journals)"

func requireWarning(t *testing.T, s *Status, name string) {
	t.Helper()
	require.Equal(t, Degraded, s.Verdict)
	var names []string
	for _, c := range s.Conditions {
		names = append(names, c.Name)
	}
	require.Contains(t, names, name)
}

func TestUnreportedJournalCounts(t *testing.T) {
	f := sixNodes(t)
	f.Volumes.Unreported = [][]uint32{{2, 3, 5}}
	s := Compute(f)
	require.Equal(t, Healthy, s.Verdict, "an owner of release 0.2.0 is no fault")
	require.Equal(t, limitedByJournals, s.Summary, "its owner may be one of the replicas")

	takeDown(f, 2)
	require.False(t, without(t, f, 3).Readable())
	require.False(t, without(t, f, 3).Writable())
	require.True(t, without(t, f, 4).Writable())
	require.Contains(t, Compute(f).Summary, "(limited by volume journals)")
}

func TestUnownedVolumeMayHaveIncompleteBlobs(t *testing.T) {
	f := sixNodes(t)
	f.Volumes = VolumeLosses{Unreported: [][]uint32{{2, 3, 5}}, Unowned: []string{"vol-1"}}
	s := Compute(f)
	requireWarning(t, s, "journal-unowned")
	require.Contains(t, s.Summary, "1 node, not of a zone (limited by volume journals)")
	require.True(t, without(t, f, 4).Readable())
	require.False(t, without(t, f, 4, 6).Readable())
}

func TestUnknownJournalsPromiseNothing(t *testing.T) {
	f := sixNodes(t)
	f.Volumes.Unknown = true
	s := Compute(f)
	requireWarning(t, s, "journals-unknown")
	require.Contains(t, s.Summary, "survives no loss")
	require.False(t, without(t, f, 4).Readable())
}

func TestDeadJournalReplicaIsNotHealthy(t *testing.T) {
	f := sixNodes(t)
	f.Disks = append(f.Disks, &pb.DiskRow{Id: 7, Node: 3, Bytes: 1 << 30, Admin: uint32(placement.DiskRetired)})
	require.Equal(t, Healthy, Compute(f).Verdict)
	f.Reports[1].OpenJournals = []*pb.JournalReplicas{{Disks: []uint32{1, 7, 5}}}
	requireWarning(t, Compute(f), "journal-degraded")

	f.Reports[1].OpenJournals[0].Disks[1] = 3
	require.True(t, without(t, f, 1).Readable())
	f.Beats[3].Journal = nil
	requireWarning(t, Compute(f), "journal-degraded")
	require.False(t, without(t, f, 1).Readable())
}

func TestUnflushedBlobsWithMissingShardsCount(t *testing.T) {
	f := sixNodes(t)
	pg := groupFor(f, store.ClassStandard, store.MaxBlob)
	slots := slotsOn(pg, func(d placement.DiskID) bool { return d == 6 })
	require.True(t, without(t, f, 2, 3, 4).Readable())
	f.Reports[4].Volumes = &pb.VolumesReport{Missing: []*pb.MissingShards{{Pg: uint32(pg.ID), Slots: uint32(slots), Blobs: 1, OldestMs: f.Now.UnixMilli()}}}
	s := Compute(f)
	requireWarning(t, s, "debts")
	require.Contains(t, s.Summary, "1 zone, no more (limited by data)")
	require.False(t, without(t, f, 2, 3, 4).Readable())
}

// The first line promises a zone and one more node exactly if no part of such a loss stops a volume.
func TestFirstLineCoversEverySmallerLoss(t *testing.T) {
	for name, c := range map[string]struct {
		nodes    []string
		replicas []uint32 // of a volume that the first node owns
		want     string
	}{
		"owner is no replica": {[]string{"a1", "a2", "b1", "b2", "c1", "c2"}, []uint32{2, 3, 5}, fullPromise},
		"owner is a replica":  {[]string{"a1", "a2", "b1", "b2", "c1", "c2"}, []uint32{1, 3, 5}, limitedByJournals},
		"replica has no vote": {[]string{"a1", "a2", "b1", "b2", "c1", "c2", "b3"}, []uint32{2, 7, 5}, limitedByJournals},
	} {
		t.Run(name, func(t *testing.T) {
			f := wellCluster(t, c.nodes...)
			for _, g := range f.Groups {
				g.Members = g.Members[:6]
			}
			f.Reports[1].OpenJournals = []*pb.JournalReplicas{{Disks: c.replicas}}
			s := Compute(f)
			require.Equal(t, c.want, s.Summary)
			zones, nodes := s.Survives()
			require.Equal(t, 1, zones)
			require.Equal(t, c.want == fullPromise, nodes == 1)

			var stopping [][]uint32
			for subset := range 1 << len(c.nodes) {
				var loss []uint32
				perZone, fullest := map[string]int{}, 0
				for i, n := range f.Nodes {
					if subset&(1<<i) != 0 {
						loss = append(loss, n.Id)
						perZone[n.Zone]++
						fullest = max(fullest, perZone[n.Zone])
					}
				}
				if len(loss) == fullest {
					require.True(t, without(t, f, loss...).Writable(), "%v", loss)
				}
				if len(loss) <= fullest+1 && !without(t, f, loss...).VolumesReadable() {
					stopping = append(stopping, loss)
				}
			}
			require.Equal(t, c.want == fullPromise, len(stopping) == 0, "%v", stopping)
		})
	}
}

func TestOwnerOfADevClusterOutlivesItsNodes(t *testing.T) {
	f := sixNodes(t)
	f.Volumes.Standalone = [][]uint32{{2, 3, 5}}
	require.Equal(t, fullPromise, Compute(f).Summary)
	require.True(t, without(t, f, 2, 3).Writable())
	require.False(t, without(t, f, 2, 3, 5).Readable())
}
