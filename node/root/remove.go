package root

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// RemovedReason is why the disks of a removed node are out.
const RemovedReason = "its node was removed"

// RemoveNodes takes nodes out of the cluster for good. It may be repeated.
func (c *Client) RemoveNodes(ctx context.Context, nodes []uint32) error {
	return c.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_RemoveNodes{RemoveNodes: &pb.RemoveNodes{Nodes: nodes}}}, nil)
}

// RemovedNodes returns the rows of the removed nodes, by id.
func (v *View) RemovedNodes() []*pb.NodeRow {
	return slices.DeleteFunc(v.allNodes(), func(n *pb.NodeRow) bool { return !n.Removed })
}

func (v *View) allNodes() (rows []*pb.NodeRow) {
	v.mu.RLock()
	defer v.mu.RUnlock()
	for _, id := range slices.Sorted(maps.Keys(v.nodes)) {
		rows = append(rows, v.nodes[id])
	}
	return rows
}

// removeNodes keeps the rows of the nodes and their disks: placement groups name the disks until
// they are rebuilt, and the rows keep the nodes fenced. Their names become free.
func (ch *change) removeNodes(nodes []uint32) error {
	for _, id := range nodes {
		var n pb.NodeRow
		ok, err := ch.get(keyU32(colNode, id), &n)
		if err != nil {
			return err
		}
		if !ok {
			return &store.Error{Op: "remove node", Kind: store.KindNotFound, Resource: fmt.Sprintf("node %d", id)}
		}
		ch.put(keyU32(colNode, id), &pb.NodeRow{Id: id, Name: n.Name, Zone: n.Zone, Removed: true})
	}
	disks, err := ch.markOut(nodes)
	if err != nil {
		return err
	}
	var plan pb.PlanRow
	if ok, err := ch.get(keyPlan, &plan); err != nil {
		return err
	} else if ok {
		plan.Nodes, plan.Disks = Without(plan.Nodes, nodes), Without(plan.Disks, disks)
		ch.put(keyPlan, &plan)
	}
	return ch.dropVotes(nodes)
}

// markOut marks the disks of removed nodes out, and returns them.
func (ch *change) markOut(nodes []uint32) (disks []uint32, err error) {
	var changed []*pb.DiskRow
	err = scan(ch, colDisk, func(d *pb.DiskRow) {
		if !slices.Contains(nodes, d.Node) {
			return
		}
		disks = append(disks, d.Id)
		if placement.AdminState(d.Admin) != placement.DiskRetired {
			d.Admin = uint32(placement.DiskOut)
			d.Reason = RemovedReason
			d.ChangedMs = int64(ch.at)
			changed = append(changed, d)
		}
	})
	for _, d := range changed {
		ch.put(keyU32(colDisk, d.Id), d)
	}
	return disks, err
}

// dropVotes takes nodes out of the rows of the Raft groups. A row keeps its last members: they
// are where the group was last seen.
func (ch *change) dropVotes(nodes []uint32) error {
	var changed []*pb.GroupRow
	err := scan(ch, colGroup, func(g *pb.GroupRow) {
		if rest := Without(MemberIDs(g), nodes); len(rest) > 0 && len(rest) < len(g.Members) {
			changed = append(changed, movedGroup(g.Id, rest))
		}
	})
	for _, g := range changed {
		ch.put(keyU32(colGroup, g.Id), g)
	}
	return err
}

// movedGroup returns the row of a running group. It names no incarnations, so no member takes it
// for that of a new group.
func movedGroup(id uint32, nodes []uint32) *pb.GroupRow {
	row := &pb.GroupRow{Id: id}
	for _, node := range nodes {
		row.Members = append(row.Members, &pb.GroupMember{Node: node})
	}
	return row
}
