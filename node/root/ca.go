package root

import (
	"context"
	"fmt"
	"strings"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// A rotation has two steps, and each raises the CA generation. The first makes a new CA the one
// that signs, while the former one is still trusted. The second ends that trust, once every node
// has registered that it saved a certificate of the new CA. Nodes that have not seen the first step
// accept new certificates through their links (see pki.CA.Rotate).

// RotateCA makes the first step.
func (c *Client) RotateCA(ctx context.Context, r *pb.RotateCA) error {
	return c.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_RotateCa{RotateCa: r}}, nil)
}

// RetireCA makes the second step, if the view says that it is due.
func (c *Client) RetireCA(ctx context.Context) error {
	cluster := c.view.Cluster()
	if len(cluster.FormerCaCert) == 0 || len(AwaitingCA(cluster, c.view.Nodes())) > 0 {
		return nil
	}
	return c.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_RetireCa{RetireCa: &pb.RetireCA{Generation: cluster.CaGeneration}}}, nil)
}

// AwaitingCA returns the names of the nodes that have not followed the last step of a rotation.
func AwaitingCA(cluster *pb.ClusterRow, nodes []*pb.NodeRow) []string {
	names := []string{}
	for _, n := range nodes {
		if n.CaGeneration < cluster.GetCaGeneration() {
			names = append(names, n.Name)
		}
	}
	return names
}

func (ch *change) rotateCA(r *pb.RotateCA) error {
	var c pb.ClusterRow
	if _, err := ch.get(keyCluster, &c); err != nil {
		return err
	}
	if len(c.FormerCaCert) > 0 || c.CaGeneration != r.Generation {
		return &store.Error{Op: "rotate the CA", Kind: store.KindConflict, Hint: "another rotation is in progress; see `cairn ca show`"}
	}
	c.FormerCaCert = c.CaCert
	c.CaCert = r.Cert
	c.CaKeySealed = r.KeySealed
	c.CaLinks = r.Links
	c.CaGeneration++
	ch.put(keyCluster, &c)
	return nil
}

func (ch *change) retireCA(r *pb.RetireCA) error {
	var c pb.ClusterRow
	if _, err := ch.get(keyCluster, &c); err != nil || len(c.FormerCaCert) == 0 || c.CaGeneration != r.Generation {
		return err
	}
	behind, err := ch.nodesWhere(func(n *pb.NodeRow) bool { return n.CaGeneration < c.CaGeneration })
	if err != nil {
		return err
	}
	if len(behind) > 0 {
		return &store.Error{Op: "retire the former CA", Kind: store.KindConflict, Err: fmt.Errorf("%s may still need it", strings.Join(behind, ", "))}
	}
	c.FormerCaCert = nil
	c.CaGeneration++
	ch.put(keyCluster, &c)
	return nil
}
