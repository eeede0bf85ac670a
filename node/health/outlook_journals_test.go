package health

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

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
	require.Equal(t, fullPromise, s.Summary)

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
