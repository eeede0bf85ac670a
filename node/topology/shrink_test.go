package topology

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// formed is a healthy cluster of the named nodes, with so many disks of 1 GiB each.
func formed(t *testing.T, disks int, names ...string) *health.Facts {
	f := &health.Facts{
		Cluster: &pb.ClusterRow{Formed: true, FeatureLevel: uint32(version.V4)}, Reports: map[placement.NodeID]*health.Report{},
		Beats: map[placement.DiskID]*pb.DiskBeat{}, Liveness: map[placement.NodeID]health.NodeLive{},
	}
	for i, name := range names {
		id := placement.NodeID(i + 1)
		f.Nodes = append(f.Nodes, &pb.NodeRow{Id: uint32(id), Name: name, Zone: name[:1]})
		f.Reports[id], f.Liveness[id] = &health.Report{ReportReply: &pb.ReportReply{}}, health.NodeLive{State: root.Up}
		for range disks {
			f.Disks = append(f.Disks, &pb.DiskRow{Id: uint32(len(f.Disks) + 1), Node: uint32(id), Bytes: 1 << 30})
			f.Beats[placement.DiskID(len(f.Disks))] = &pb.DiskBeat{Free: 1 << 29}
		}
	}
	group := &pb.GroupRow{}
	for _, node := range (&root.Electorate{Nodes: f.Nodes, Up: func(uint32) bool { return true }}).Best(group, nil) {
		group.Members = append(group.Members, &pb.GroupMember{Node: node})
	}
	f.Groups = []*pb.GroupRow{group}
	topo, err := f.Topology()
	require.NoError(t, err)
	f.Policies, err = placement.ChoosePolicies(topo)
	require.NoError(t, err)
	f.PGs, err = placement.Build(topo, f.Policies, placement.Counts(topo, f.Policies), 1)
	require.NoError(t, err)
	return f
}

func six(t *testing.T) *health.Facts { return formed(t, 1, "a1", "a2", "b1", "b2", "c1", "c2") }

func shrink(t *testing.T, f *health.Facts, drain ...string) (*Plan, error) {
	return ProposeOrShrink(t.Context(), f, Change{Drain: drain}, oneShard(4096))
}

// storePlan does to the facts what the plan's command does to the map.
func storePlan(t *testing.T, f *health.Facts, p *Plan) {
	apply := p.Command.GetApplyPlan()
	f.Plan = apply.Plan
	for _, row := range apply.Policies {
		policy, err := placement.DecodePolicy(placement.PolicyID(row.Policy), row.Row)
		require.NoError(t, err)
		f.Policies = append(f.Policies, policy)
	}
	for _, row := range apply.Pgs {
		pg, err := placement.DecodePG(placement.PGID(row.Pg), row.Row)
		require.NoError(t, err)
		f.PGs = append(f.PGs, pg)
	}
	for i := range f.Policies {
		if root.Successor(f.Plan, f.Policies[i].ID) != 0 {
			f.Policies[i].State = placement.StateSealed
		}
	}
}

func TestShrinkingNamesItsCodeAndItsLosses(t *testing.T) {
	for _, c := range []struct {
		f     *health.Facts
		drain []string
		code  string
		loss  client.ProtectionLoss
	}{
		{six(t), []string{"c2"}, "RS(2,3)", client.ProtectionLoss{Of: "metadata reads", Before: "the loss of 1 zone and 1 node, or 3 nodes", After: "the loss of 1 zone, or 2 nodes"}},
		{six(t), []string{"6"}, "RS(2,3)", client.ProtectionLoss{Of: "economy data in RS(4,2)", Before: "the loss of 1 zone, or 2 nodes", After: ""}},
		{six(t), []string{"c1", "c2"}, "RS(2,2)", client.ProtectionLoss{Of: "standard data in RS(3,3)", Before: "the loss of 1 zone and 1 node, or 3 nodes", After: "the loss of 1 zone, or 2 nodes"}},
		{six(t), []string{"a2", "b1", "b2", "c1", "c2"}, "single copy", client.ProtectionLoss{Of: "metadata writes", Before: "the loss of 1 zone, or 2 nodes", After: "no failure"}},
		{formed(t, 4, "a1"), []string{"4"}, "RS(2,1)", client.ProtectionLoss{Of: "standard data in RS(2,2)", Before: "the loss of 2 disks", After: "the loss of 1 disk"}},
	} {
		p, err := shrink(t, c.f, c.drain...)
		require.NoError(t, err, "%v", c.drain)
		require.Contains(t, p.Reencode[0].To, c.code)
		if c.loss.After == "" { // all data keeps its protection, and no vote moves
			require.Empty(t, p.Losses)
			require.NoError(t, p.CheckConsent(Change{}))
			continue
		}
		require.Contains(t, p.Losses, c.loss)
		err = p.CheckConsent(Change{})
		require.Equal(t, store.KindConflict, store.KindOf(err))
		require.ErrorContains(t, err, c.loss.After)
		require.NoError(t, p.CheckConsent(Change{AcceptLessProtection: true}))
	}
}

func TestADrainThatFitsNeedsNoConsent(t *testing.T) {
	p, err := shrink(t, grown(t), "a1")
	require.NoError(t, err)
	require.Empty(t, p.Reencode)
	require.False(t, p.NeedsConsent)
}

func TestShrinkingIsRefused(t *testing.T) {
	for want, spoil := range map[string]func(*health.Facts){
		"after a restore":             func(f *health.Facts) { f.Cluster.CollectionHeld = true },
		"disk 1 of a1 is not working": func(f *health.Facts) { f.Disks[0].Admin = uint32(placement.DiskOut) },
		"disk 2 of a2 is not working": func(f *health.Facts) { delete(f.Beats, 2) },
		"disk 4 of b2 is not working": func(f *health.Facts) { f.Beats[4].Hung = true },
		"disk 3 would be":             func(f *health.Facts) { f.Beats[3].Free = 1<<30/10 + 4096 },
		"no disk would be left":       func(f *health.Facts) { f.Plan = &pb.PlanRow{Nodes: []uint32{1, 2, 3, 4, 5}} },
	} {
		f := six(t)
		spoil(f)
		_, err := shrink(t, f, "c2")
		require.ErrorContains(t, err, want)
		require.Equal(t, store.KindConflict, store.KindOf(err))
	}
}

func TestAShrinkingClusterCanShrinkFurther(t *testing.T) {
	f := six(t)
	p, err := shrink(t, f, "c2")
	require.NoError(t, err)
	storePlan(t, f, p)
	require.Empty(t, Follow(f, nil).Blockers)

	p, err = shrink(t, f, "b2")
	require.NoError(t, err)
	storePlan(t, f, p)
	require.Empty(t, Follow(f, nil).Blockers)
	for old, next := range f.Plan.Reencoding.Successors {
		i := slices.IndexFunc(f.Policies, func(p placement.Policy) bool { return uint32(p.ID) == next })
		require.Equal(t, placement.StateOpen, f.Policies[i].State, "the successor of %d", old)
		require.LessOrEqual(t, f.Policies[i].N(), 4)
	}
}

func TestADiskIsNotSafeUntilTheMirrorHasMoved(t *testing.T) {
	f := formed(t, 4, "a1")
	f.PGs = nil
	f.Groups = nil
	f.Plan = &pb.PlanRow{Number: 1, Disks: []uint32{1}, DoneMs: 100}
	f.Disks[0].Admin = uint32(placement.DiskDraining)
	journals := func([]uint32) ([]string, error) { return nil, nil }
	require.True(t, Follow(f, journals).Complete)
	f.Reports[1].MirrorLeaves = "/d1"
	p := Follow(f, journals)
	require.False(t, p.Complete || p.Drains[0].Safe)

	f.Reports[1].MirrorLeaves = ""
	f.Reports[1].UnrecordedDrains = []uint32{1}
	p = Follow(f, journals)
	require.False(t, p.Complete || p.Drains[0].Safe, "the node could not start without it")
}

func TestADrainThatEndsTheMirrorSaysSo(t *testing.T) {
	f := formed(t, 3, "a1")
	for id, beat := range f.Beats {
		beat.Drive = 100 + uint64(id)
	}
	f.Reports[1].MetaMirrored = true
	f.Reports[1].MetaDrive = 101
	for drained, ends := range map[string]bool{"1": false, "2": true} {
		p, err := shrink(t, f, drained)
		require.NoError(t, err)
		require.Equal(t, ends, slices.ContainsFunc(p.Losses, func(l client.ProtectionLoss) bool { return strings.Contains(l.Of, "mirror") }), drained)
	}
}
