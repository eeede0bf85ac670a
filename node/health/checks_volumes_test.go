package health

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestLostJournalIsNotHealthy(t *testing.T) {
	f := &Facts{
		Cluster: &pb.ClusterRow{Formed: true},
		Disks:   []*pb.DiskRow{{Id: 1, Admin: uint32(placement.DiskRetired)}, {Id: 2, Admin: uint32(placement.DiskIn)}},
		Volumes: VolumeLosses{Unreadable: []string{"vol-1"}},
	}
	require.Equal(t, []uint32{1}, f.LostDisks())
	got, summary := verdict(f, &Status{Conditions: findJournals(&view{f, &Status{outlook: &Outlook{f: f}}})})
	require.Equal(t, Unavailable, got)
	require.Contains(t, summary, "vol-1")
}
