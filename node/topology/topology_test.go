package topology

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// grown is a cluster that formed with six nodes, and was joined by a3 and b3. The first
// three vote in its one group, which c1 leads.
func grown(t *testing.T) *health.Facts {
	f := &health.Facts{
		Cluster: &pb.ClusterRow{Formed: true}, Reports: map[placement.NodeID]*health.Report{},
		Groups: []*pb.GroupRow{{Id: 1, Members: []*pb.GroupMember{{Node: 1}, {Node: 2}, {Node: 3}}}},
	}
	join := func(names ...string) {
		for _, name := range names {
			id := uint32(len(f.Nodes) + 1)
			f.Nodes = append(f.Nodes, &pb.NodeRow{Id: id, Name: name, Zone: name[:1]})
			f.Disks = append(f.Disks, &pb.DiskRow{Id: id, Node: id, Bytes: 1 << 30})
			f.Reports[placement.NodeID(id)] = &health.Report{ReportReply: &pb.ReportReply{}}
		}
	}
	join("a1", "b1", "c1", "a2", "b2", "c2")
	topo, err := f.Topology()
	require.NoError(t, err)
	f.Policies, err = placement.ChoosePolicies(topo)
	require.NoError(t, err)
	f.PGs, err = placement.Build(topo, f.Policies, placement.Counts(topo, f.Policies), 1)
	require.NoError(t, err)
	join("a3", "b3")
	f.Reports[3].Replicas = []*pb.ReplicaReport{{Group: 1, Leads: true, Voters: []uint32{1, 2, 3}, Owed: &pb.OwedReport{}, Backlog: &pb.BacklogReport{}}}
	return f
}

func TestRefusals(t *testing.T) {
	for want, c := range map[string]Change{
		"below-safety":         {Drain: []string{"c2"}},
		"not in zone a":        {Drain: []string{"a1"}, With: "b3"},
		"itself being drained": {Drain: []string{"a1"}, With: "a1"},
		"replace one node":     {Drain: []string{"1"}, With: "a3"},
		`node or disk "99"`:    {Drain: []string{"99"}},
		"no drain":             {Cancel: []string{"a1"}},
	} {
		_, err := Propose(grown(t), c)
		require.ErrorContains(t, err, want)
	}
}

func TestTooSmallASuccessorIsRefused(t *testing.T) {
	f, change := grown(t), Change{Drain: []string{"a1"}, With: "a3"}
	f.Reports[1].Disks = []*pb.DiskReport{{Disk: 1, ShardBytes: 200 << 20}}
	for _, pg := range f.PGs {
		f.Reports[1].UsedPgs = append(f.Reports[1].UsedPgs, uint32(pg.ID))
	}
	p, err := Propose(f, change)
	require.NoError(t, err)
	require.Greater(t, p.Bytes, int64(200<<20))
	require.Equal(t, []client.ReplicaMove{{Group: "meta 1", From: "a1", To: "a3"}}, p.Replicas)
	f.Disks[6].Bytes = 50 << 20
	_, err = Propose(f, change)
	require.Equal(t, "full", store.ReasonOf(err))
}

func TestDrainsAddUpUntilCancelled(t *testing.T) {
	f := grown(t)
	f.Plan = &pb.PlanRow{Number: 1, Disks: []uint32{1}}
	f.Disks[0].Admin = uint32(placement.DiskDraining)
	_, err := Propose(f, Change{Drain: []string{"a2"}})
	require.Equal(t, store.KindConflict, store.KindOf(err))
	p, err := Propose(f, Change{Drain: []string{"a2"}, Cancel: []string{"1"}})
	require.NoError(t, err)
	require.Empty(t, p.Command.GetApplyPlan().Plan.Disks)
}

func TestSafeOnlyWhenNothingDependsOnIt(t *testing.T) {
	var (
		f       *health.Facts
		leader  *pb.ReplicaReport
		volumes []string
		err     error
	)
	for name, spoil := range map[string]func(){
		"takes groups":     func() { f.Disks[6].Admin = uint32(placement.DiskIn) },
		"a slot leaves it": func() { f.PGs[0].Prev = []placement.DiskID{7} },
		"votes":            func() { leader.Voters = append(leader.Voters, 7) },
		"no leader":        func() { leader.Leads = false },
		"an old debt":      func() { leader.Owed.OldestDebtMs = 99 },
		"debts unreadable": func() { leader.Owed.DebtsIncomplete = true },
		"a journal":        func() { volumes = []string{"vol-1"} },
		"journals unknown": func() { err = errors.New("no quorum") },
	} {
		f, volumes, err = grown(t), nil, nil
		f.Plan, leader = &pb.PlanRow{Number: 1, Nodes: []uint32{7}, DoneMs: 100}, f.Reports[3].Replicas[0]
		f.Disks[6].Admin = uint32(placement.DiskDraining)
		journals := func([]uint32) ([]string, error) { return volumes, err }
		require.True(t, Follow(f, journals).Complete)
		spoil()
		p := Follow(f, journals)
		require.False(t, p.Complete || p.Drains[0].Safe, name)
	}
}

func TestSeveralVotersDrainAtOnce(t *testing.T) {
	p, err := Propose(grown(t), Change{Drain: []string{"a1", "b1"}})
	require.NoError(t, err)
	require.Equal(t, []client.ReplicaMove{{Group: "meta 1", From: "a1", To: "a2"}, {Group: "meta 1", From: "b1", To: "b2"}}, p.Replicas)
}
