package root

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	pb "github.com/cairn-storage/cairn/proto"
)

// twoZones plays the planner's steps on Raft groups that follow their rows at once.
type twoZones struct {
	nodes   []*pb.NodeRow
	groups  []*pb.GroupRow
	gone    map[uint32]bool
	drained []uint32
}

func (z *twoZones) join(zone string) {
	z.nodes = append(z.nodes, &pb.NodeRow{Id: uint32(len(z.nodes) + 1), Zone: zone})
}

func (z *twoZones) electorate() *Electorate {
	e := &Electorate{
		Nodes: z.nodes, Plan: &pb.PlanRow{Nodes: z.drained},
		Up: func(n uint32) bool { return !z.gone[n] }, Gone: func(n uint32) bool { return z.gone[n] },
	}
	e.Count(z.groups...)
	return e
}

func (z *twoZones) addGroup() {
	id := uint32(len(z.groups))
	z.groups = append(z.groups, movedGroup(id, z.electorate().Best(&pb.GroupRow{Id: id}, nil)))
}

// settle changes voters until no group wants another.
func (z *twoZones) settle(t require.TestingT) {
	p := &Planner{client: &Client{view: NewView(), live: &Live{}}}
	var rows []*pb.Row
	beats := &pb.HeartbeatReply{}
	for _, n := range z.nodes {
		rows = append(rows, &pb.Row{Key: keyU32(colNode, n.Id), Value: EncodeRow(n)})
		if !z.gone[n.Id] {
			beats.Nodes = append(beats.Nodes, &pb.NodeLiveness{Node: n.Id, State: uint32(Up)})
		}
	}
	require.NoError(t, p.client.view.Update(rows, 1, false))
	p.client.live.Set(beats, p.client.live.at)
	for range 20 {
		e, changed := z.electorate(), false
		for i, g := range z.groups {
			voters := MemberIDs(g)
			next := p.nextVoters(g, voters, e.Best(g, voters))
			if len(next) > 0 && len(Without(next, voters))+len(Without(voters, next)) > 0 {
				z.groups[i], changed = movedGroup(g.Id, next), true
			}
		}
		if !changed {
			return
		}
	}
	require.Fail(t, "the voters keep changing", "%v", z.groups)
}

// majorities returns the zones that have the majority of some group.
func (z *twoZones) majorities() string {
	var zones []string
	for _, g := range z.groups {
		votes := map[string]int{}
		for _, node := range MemberIDs(g) {
			zone := z.nodes[node-1].Zone
			votes[zone]++
			if 2*votes[zone] > len(g.Members) {
				zones = append(zones, zone)
			}
		}
	}
	slices.Sort(zones)
	return strings.Join(slices.Compact(zones), " ")
}

func formTwoZones(a, b, groups int) *twoZones {
	z := &twoZones{gone: map[uint32]bool{}}
	for _, zone := range strings.Repeat("a", a) + strings.Repeat("b", b) {
		z.join(string(zone))
	}
	for range groups {
		z.addGroup()
	}
	return z
}

func TestTwoZonesHaveOneMajorityZone(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		z := formTwoZones(rapid.IntRange(1, 5).Draw(t, "a"), rapid.IntRange(1, 5).Draw(t, "b"), 4)
		require.Len(t, z.majorities(), 1, "as formed: %v", z.groups)
		for range 12 {
			node := rapid.Uint32Range(1, uint32(len(z.nodes))).Draw(t, "node")
			working := slices.DeleteFunc(slices.Clone(z.nodes), func(n *pb.NodeRow) bool { return z.gone[n.Id] || slices.Contains(z.drained, n.Id) })
			switch event := rapid.SampledFrom([]string{"join", "fail", "return", "drain", "group"}).Draw(t, "event"); {
			case event == "join":
				z.join(z.nodes[node-1].Zone)
			case event == "return":
				delete(z.gone, node)
			case event == "group":
				z.addGroup()
			case len(working) <= 3:
			case event == "fail":
				z.gone[node] = true
			default:
				z.drained = append(z.drained, node)
			}
			z.settle(t)
			require.Len(t, z.majorities(), 1, "%v", z.groups)
		}
	})
}

func TestGroupsOfAnEarlierReleaseFollowTheRootGroup(t *testing.T) {
	z := formTwoZones(3, 3, 0)
	z.groups = []*pb.GroupRow{movedGroup(0, []uint32{1, 2, 4, 5, 6}), movedGroup(1, []uint32{1, 2, 3, 4, 5})}
	require.Equal(t, "a b", z.majorities())
	z.settle(t)
	require.Equal(t, "b", z.majorities())
}

func TestTheMajorityDoesNotFollowAFlappingNode(t *testing.T) {
	for _, c := range []struct {
		a, b   int
		flaps  uint32
		stayIn string
	}{{3, 3, 1, "b"}, {3, 3, 4, "a"}, {2, 3, 5, "b"}, {2, 2, 1, "b"}, {4, 4, 1, "a"}} {
		z := formTwoZones(c.a, c.b, 3)
		for i := range 6 {
			z.gone[c.flaps] = i%2 == 0
			z.settle(t)
			require.Equal(t, c.stayIn, z.majorities(), "%+v, step %d", c, i)
		}
	}
}
