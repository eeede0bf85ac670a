package root

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
)

func TestBestVoters(t *testing.T) {
	const nine = "a1 b1 c1 a2 b2 c2 a3 b3 c3"
	for name, c := range map[string]struct{ nodes, voters, down, gone, drained, successor, want string }{
		"one grows to three":                {nodes: "a1 b1 c1", voters: "a1", want: "a1 b1 c1"},
		"two nodes have one voter":          {nodes: "a1 b1", voters: "b1", want: "b1"},
		"two voters stay":                   {nodes: "a1 b1", voters: "a1 b1", want: "a1 b1"},
		"one zone spreads to three":         {nodes: "a1 a2 a3 b1 c1", voters: "a1 a2 a3", want: "a1 b1 c1"},
		"three grow to six":                 {nodes: nine, voters: "a3 b3 c3", want: "a1 a3 b1 b3 c1 c3"},
		"a node that is down gets no vote":  {nodes: "a1 b1 c1", voters: "a1", down: "c1", want: "a1"},
		"a voter that is down keeps it":     {nodes: nine, voters: "a1 a2 b1 b2 c1 c2", down: "a1", want: "a1 a2 b1 b2 c1 c2"},
		"a voter that is gone is replaced":  {nodes: nine, voters: "a1 a2 b1 b2 c1 c2", gone: "a1", want: "a2 a3 b1 b2 c1 c2"},
		"or dropped":                        {nodes: nine[:17], voters: "a1 a2 b1 b2 c1 c2", gone: "a1", want: "a2 b1 b2 c1 c2"},
		"but three never become two or one": {nodes: "a1 b1 c1", voters: "a1 b1 c1", gone: "a1", want: "a1 b1 c1"},
		"the only voter is drained":         {nodes: "a1 a2", voters: "a1", drained: "a1", want: "a2"},
		"the successor is preferred":        {nodes: nine + " a4", voters: "a1 a2 b1 b2 c1 c2", drained: "a1", successor: "a4", want: "a2 a4 b1 b2 c1 c2"},
	} {
		t.Run(name, func(t *testing.T) {
			names := strings.Fields(c.nodes)
			ids := func(list string) (out []uint32) {
				for name := range strings.FieldsSeq(list) {
					out = append(out, uint32(slices.Index(names, name)+1))
				}
				return out
			}
			e := &Electorate{
				Plan: &pb.PlanRow{Nodes: ids(c.drained), Successor: append(ids(c.successor), 0)[0]},
				Up:   func(n uint32) bool { return !slices.Contains(ids(c.down+" "+c.gone), n) },
				Gone: func(n uint32) bool { return slices.Contains(ids(c.gone), n) },
			}
			for i, name := range names {
				e.Nodes = append(e.Nodes, &pb.NodeRow{Id: uint32(i + 1), Name: name, Zone: name[:1]})
			}
			best := e.Best(movedGroup(1, ids(c.voters)), ids(c.voters))
			require.ElementsMatch(t, ids(c.want), best)
			require.ElementsMatch(t, best, e.Best(movedGroup(1, best), best), "the choice is stable")
		})
	}
}

func TestPreferredLeadersAreEven(t *testing.T) {
	var groups []*pb.GroupRow
	for id := range uint32(13) {
		groups = append(groups, movedGroup(id, []uint32{1, 2, 3, 4, 5, 6}))
	}
	led := map[uint32]int{}
	for _, node := range PreferredLeaders(groups) {
		led[node]++
	}
	require.Equal(t, map[uint32]int{1: 2, 2: 2, 3: 2, 4: 2, 5: 2, 6: 2}, led)
}
