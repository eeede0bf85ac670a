package root

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// A repair's target is lost too, and no disk is left for the slot. The shrink must still take the group.
func TestShrinkTakesAGroupWhoseRepairTargetDied(t *testing.T) {
	c := startPlanned(t, 3)
	c.finalize()
	pg := *c.view.PGs()[0]
	pg.Holders, pg.Prev = []placement.DiskID{1, 2, 4}, []placement.DiskID{0, 0, 5}
	pg.Gen++
	require.NoError(t, c.SetPG(t.Context(), &pg))
	c.down = []uint32{2, 3}
	for d := uint32(3); d <= 6; d++ {
		c.must(&pb.RootCommand{Cmd: &pb.RootCommand_SetDisk{SetDisk: &pb.SetDisk{Disk: d, Admin: uint32(placement.DiskOut), Reason: RemovedReason}}}, nil)
	}
	topo, err := c.view.Topology()
	require.NoError(t, err)
	w, err := placement.Narrow(topo, c.view.Policies(), copyRows(c.view))
	require.NoError(t, err)
	built, err := placement.Build(topo, w.Added, placement.Counts(topo, w.Added), NextPG(c.view.Cluster(), lastPG(c.view)))
	require.NoError(t, err)
	goal := &pb.Reencoding{Successors: map[uint32]uint32{}}
	for old, next := range w.Successors {
		goal.Successors[uint32(old)] = uint32(next.ID)
	}
	apply := &pb.ApplyPlan{Plan: &pb.PlanRow{Number: 1, Reencoding: goal}}
	apply.Policies, apply.Pgs = EncodePlacement(w.Added, built)
	c.must(&pb.RootCommand{Cmd: &pb.RootCommand_ApplyPlan{ApplyPlan: apply}}, nil)
	for range 60 {
		c.pass(1)
		var rows []*placement.PG
		for _, row := range c.view.PGs() {
			if row.Target != nil && !CanBackfill(topo, row) { // as the coordinator does
				rows = append(rows, new(row.Switched()))
				continue
			}
			for slot, prev := range row.Prev {
				if prev != 0 && row.Holders[slot] <= 2 {
					next, _ := row.Done(slot, row.Holders[slot])
					rows = append(rows, &next)
					break
				}
			}
		}
		if len(rows) > 0 {
			require.NoError(t, c.setPGs(t.Context(), rows...))
		}
	}
	for _, row := range c.view.PGs() {
		if _, old := w.Successors[row.Policy]; old {
			t.Errorf("not re-encoded: %+v", *row)
		}
	}
	require.NotZero(t, c.view.Plan().DoneMs)
}
