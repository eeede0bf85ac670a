package keyguard

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// Peer is another node of the cluster.
type Peer struct {
	Name   string
	Report *pb.RootKeyReport // nil: it gave none
}

// PeersOf returns a [Config.Peers] that asks the other nodes in the cluster map of n.
func PeersOf(n *node.Node) func(context.Context) []Peer {
	return func(ctx context.Context) []Peer {
		ctx, cancel := context.WithTimeout(ctx, health.AskTime)
		defer cancel()
		others := slices.DeleteFunc(slices.Clone(n.Root().View().Nodes()), func(row *pb.NodeRow) bool { return placement.NodeID(row.Id) == n.ID() })
		return parallel.Map(len(others), others, func(row *pb.NodeRow) Peer {
			id := placement.NodeID(row.Id)
			p := Peer{Name: row.Name}
			if state, _ := n.Root().Live().Node(id); state != root.Down {
				p.Report = ask(ctx, n.Fabric(), id)
			}
			return p
		})
	}
}

func ask(ctx context.Context, f fabric.Fabric, id placement.NodeID) *pb.RootKeyReport {
	report, err := rpc.HealthReport.Call(ctx, f, id, nil)
	if err != nil {
		return nil
	}
	return report.RootKeys
}
