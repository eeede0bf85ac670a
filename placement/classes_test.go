package placement

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/store"
)

// withArchive gives each node for which on holds one more disk, for the archive.
func withArchive(t *Topology, on func(Node) bool) *Topology {
	disks := slices.Clone(t.Disks())
	for _, n := range t.Nodes() {
		if on(n) {
			disks = append(disks, Disk{ID: DiskID(len(disks) + 1), Node: n.ID, Capacity: 4e12, Class: DiskArchive})
		}
	}
	return must(NewTopology(t.Nodes(), disks))
}

func everyNode(Node) bool { return true }

// S3-05: what a large blob of each class gets.
func TestCodesOfTheClasses(t *testing.T) {
	inA := func(n Node) bool { return n.Zone == "a" }
	threeNodes := func(n Node) bool { return n.ID%2 == 0 }
	for name, c := range map[string]struct {
		top           *Topology
		wide, archive string
	}{
		"six nodes allow nothing wider":  {uniform(3, 2, 1), "standard RS(3,3)", "standard RS(3,3)"},
		"fifteen have no node to spare":  {uniform(3, 5, 1), "standard RS(7,5)", "standard RS(7,5)"},
		"eighteen":                       {uniform(3, 6, 1), "wide RS(9,6)", "wide RS(9,6)"},
		"four zones":                     {uniform(4, 5, 1), "wide RS(11,5)", "wide RS(11,5)"},
		"archive disks":                  {withArchive(uniform(3, 2, 1), everyNode), "standard RS(3,3)", "archive RS(3,3)"},
		"many archive disks":             {withArchive(uniform(3, 6, 1), everyNode), "wide RS(9,6)", "archive RS(9,6)"},
		"one archive disk a zone":        {withArchive(uniform(3, 2, 1), threeNodes), "standard RS(3,3)", "archive 3 copies"},
		"in one zone they are less safe": {withArchive(uniform(3, 4, 1), inA), "standard RS(7,5)", "standard RS(7,5)"},
	} {
		policies := must(ChoosePolicies(c.top))
		for class, want := range map[store.Class]string{store.ClassWide: c.wide, store.ClassArchive: c.archive} {
			p, _ := Select(policies, class, store.MaxBlob)
			require.Equal(t, want, p.Class.String()+" "+p.Code(), name)
			require.Contains(t, p.Label, "survives the loss of 1 zone and 1 more node", name)
			small, _ := Select(policies, class, SmallBlob-1)
			require.Equal(t, "3 copies", small.Code(), name)
		}
	}
}

// Neither building, nor repair, nor a drain and the balancing with it takes a shard out of its pool.
func TestArchiveDisksAreAPoolOfTheirOwn(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		top := withArchive(drawTopology(t), func(Node) bool { return rapid.IntRange(0, 5).Draw(t, "archive") > 0 })
		policies := must(ChoosePolicies(top))
		rows := must(Build(top, policies, fewCounts(policies), 1))
		check := func(rows []PG) {
			for _, pg := range rows {
				for _, id := range pg.Holders {
					if d, _ := top.Disk(id); (d.Class == DiskArchive) != (policies[pg.Policy-1].Class == store.ClassArchive) {
						t.Fatalf("group %d of %+v is on %+v", pg.ID, policies[pg.Policy-1], d)
					}
				}
			}
		}
		check(rows)
		require.Empty(t, must(Check(top, policies, rows)))
		lost := rapid.SampledFrom(top.Disks()).Draw(t, "lost")
		after := must(top.Edit(func(_ *Node, d *Disk) {
			if d.ID == lost.ID {
				d.Admin = DiskOut
			}
		}))
		check(applied(rows, must(Replace(after, policies, rows))))
		if plan, err := NewPlan(top, after, policies, rows, Options{Force: true}); err == nil {
			check(applied(rows, plan.Moves))
		}
	})
}

func TestArchiveDisksAreTakenUpAndDrained(t *testing.T) {
	before := uniform(3, 5, 1)
	top, policies := withArchive(before, everyNode), must(ChoosePolicies(before))
	added := must(Widen(top, policies)).Added
	require.Len(t, added, 1)
	rows := must(Build(top, added, Counts(top, append(policies, added...)), 1))
	require.Greater(t, Usable(top, added[0].ID, rows), 0.95, "of the archive disks")

	drained := must(top.Edit(func(n *Node, d *Disk) {
		if n.ID == 1 {
			d.Admin = DiskDraining
		}
	}))
	plan := must(NewPlan(top, drained, added, rows, Options{}))
	require.Empty(t, plan.Stuck)
	for _, pg := range applied(rows, plan.Moves) {
		require.True(t, drained.AllIn(pg.Holders))
	}
}

func TestNamedZone(t *testing.T) {
	for nodes, code := range map[int]string{2: "2 copies", 3: "RS(2,1)", 4: "RS(2,2)", 6: "RS(4,2)"} {
		top := withArchive(uniform(3, nodes, 1), everyNode)
		policies := must(ChoosePolicies(top))
		p := must(NameZone(top, policies, "b"))
		require.Equal(t, code, p.Code())
		require.Equal(t, p, must(DecodePolicy(p.ID, AppendPolicy(nil, p))))
		policies = append(policies, p)
		require.Equal(t, "b", NamedZone(policies))
		require.Empty(t, must(Widen(top, policies)).Added)

		rows := must(Build(top, []Policy{p}, Counts(top, policies), 1))
		for _, pg := range rows {
			for _, d := range pg.Holders {
				n, _ := top.NodeOf(d)
				require.Equal(t, "b", n.Zone)
			}
		}
		margin := Margins(top, []Policy{p}, rows, nil, nil)[0].Margin
		require.Positive(t, margin.After[0], "it survives a node")
		require.Zero(t, margin.Zones())

		drain := func(leaves func(*Node) bool) (*Plan, error) {
			return NewPlan(top, must(top.Edit(func(n *Node, d *Disk) {
				if leaves(n) {
					d.Admin = DiskDraining
				}
			})), policies, rows, Options{})
		}
		_, err := drain(func(n *Node) bool { return int(n.ID) == nodes+1 })
		require.ErrorContains(t, err, "disks in zone b", "the code needs every node of its zone")
		require.Empty(t, must(drain(func(n *Node) bool { return n.Zone == "b" })).Stuck, "a whole zone may leave")
	}
	for _, zone := range []string{"", "a", "x"} {
		_, err := NameZone(uneven([]int{1, 2, 2}, 2), nil, zone)
		require.True(t, store.Is(err, store.KindInvalid), zone)
	}
}
