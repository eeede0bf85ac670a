package health

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// A machine with nine disks has grown to three nodes, and its wide class has kept its code.
func TestAnOutgrownWideClassIsNotCoveredByThePromise(t *testing.T) {
	wide, _ := placement.Select(oneMachine(t, 9).Policies, store.ClassWide, store.MaxBlob)
	f := wellCluster(t, "a1", "b1", "c1")
	row := placement.PG{ID: f.PGs[len(f.PGs)-1].ID + 1, Policy: wide.ID, Holders: []placement.DiskID{1, 2, 3}}
	for id := uint32(4); len(row.Holders) < wide.N(); id++ {
		f.Disks = append(f.Disks, &pb.DiskRow{Id: id, Node: 1, Bytes: 1 << 30})
		f.Beats[placement.DiskID(id)] = &pb.DiskBeat{Disk: id, Free: 1 << 30, Journal: &pb.JournalBeat{}}
		f.Reports[1].Disks = append(f.Reports[1].Disks, &pb.DiskReport{Disk: id})
		row.Holders = append(row.Holders, placement.DiskID(id))
	}
	f.Policies = append(f.Policies, wide)
	f.PGs = append(f.PGs, row)
	f.Reports[1].UsedPgs = []uint32{uint32(row.ID)}

	s := Compute(f)
	require.Contains(t, s.Summary, "data of the wide class survives less")
	require.Contains(t, fmt.Sprint(s.Conditions), "the wide class uses "+wide.Code())
	require.False(t, without(t, f, 1).Readable())
}
