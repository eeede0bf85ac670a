package health

import (
	"github.com/cairn-storage/cairn/node/space"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// answering returns the nodes that sent a report.
func (f *Facts) answering() (nodes []placement.NodeID) {
	for _, n := range f.Nodes {
		if id := placement.NodeID(n.Id); f.answers(id) {
			nodes = append(nodes, id)
		}
	}
	return nodes
}

// writable returns how many bytes of payload clients can still write.
func (f *Facts) writable() uint64 {
	topo, err := f.Topology()
	if err != nil {
		return 0
	}
	c := space.Cluster{
		Topology: topo, Policies: f.Policies, Groups: f.Groups, Reports: f.Rooms,
		Beat: func(d placement.DiskID) *pb.DiskBeat { return f.Beats[d] },
	}
	for i := range f.PGs {
		c.PGs = append(c.PGs, &f.PGs[i])
	}
	return space.Compute(c).Writable
}
