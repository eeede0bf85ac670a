package topology

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// stoppable returns a cluster in which any node may stop. Disk 7 is retired.
func stoppable(t *testing.T) *health.Facts {
	f := formed(t, 1, "a1", "a2", "b1", "b2", "c1", "c2")
	f.Now = time.Now()
	f.Groups = append(f.Groups, &pb.GroupRow{Id: 1, Members: f.Groups[0].Members})
	for _, d := range f.Disks {
		r := f.Reports[placement.NodeID(d.Node)]
		r.Pace, r.Disks = &pb.PaceReport{}, []*pb.DiskReport{{Disk: d.Id}}
		for _, g := range f.Groups {
			r.Replicas = append(r.Replicas, &pb.ReplicaReport{Group: g.Id, Leads: d.Node == 2, Term: 2, Backlog: &pb.BacklogReport{}})
		}
		f.Beats[placement.DiskID(d.Id)].Journal = &pb.JournalBeat{}
	}
	f.Disks = append(f.Disks, &pb.DiskRow{Id: 7, Node: 3, Bytes: 1 << 30, Admin: uint32(placement.DiskRetired)})
	return f
}

func TestStopAgreesWithThePlanOnVolumes(t *testing.T) {
	for name, c := range map[string]struct {
		ofA1    []uint32
		volumes health.VolumeLosses
		refused []string
	}{
		"intact":                     {ofA1: []uint32{1, 3, 5}},
		"placed during an outage":    {ofA1: []uint32{1, 5}},
		"dead replica":               {ofA1: []uint32{1, 7, 5}, refused: []string{"a1"}},
		"owner of 0.2.0":             {volumes: health.VolumeLosses{Unreported: [][]uint32{{1, 3, 5}, {1, 4}}}},
		"no owner":                   {volumes: health.VolumeLosses{Unreported: [][]uint32{{1, 3, 5}}, Unowned: []string{"v"}}},
		"no owner and dead replica":  {volumes: health.VolumeLosses{Unreported: [][]uint32{{1, 7, 5}}}, refused: []string{"a1", "c1"}},
		"metadata has not been read": {volumes: health.VolumeLosses{Unknown: true}, refused: []string{"a1", "a2", "b1", "b2", "c1", "c2"}},
	} {
		t.Run(name, func(t *testing.T) {
			f := stoppable(t)
			f.Volumes = c.volumes
			if c.ofA1 != nil {
				f.Reports[1].OpenJournals = []*pb.JournalReplicas{{Disks: c.ofA1}}
			}
			var refused []string
			for _, n := range f.Nodes {
				check, err := OKToStop(f, n.Name)
				require.NoError(t, err)
				plan, err := Without(f, []string{n.Name})
				require.NoError(t, err)
				require.Equal(t, plan.Readable && plan.Writable, check.OK, "%s: %v", n.Name, check.Reasons)
				if !check.OK {
					refused = append(refused, n.Name)
				}
			}
			require.Equal(t, c.refused, refused)
		})
	}
}
