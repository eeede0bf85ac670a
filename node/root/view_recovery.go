package root

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// maxChanges leaves room for the rest of a command.
const maxChanges = raftgroup.MaxCommand - 4<<10

// Reload brings the view up to date at the root group's leader. After a recovery the view may name
// none of the group's replicas, and the node would not find them by itself.
func (c *Client) Reload(ctx context.Context, leader placement.NodeID) error {
	now, err := rpc.RootReadNames.Call(ctx, c.fabric, leader, &pb.ReadNamesRequest{})
	if err != nil {
		return err
	}
	if epoch, _ := c.view.Epoch(); epoch >= now.Epoch {
		return nil
	}
	return c.Load(ctx, leader)
}

// Load takes over all rows of a replica, unless the view is ahead of it.
func (c *Client) Load(ctx context.Context, replica placement.NodeID) error {
	return c.fetch(ctx, replica, c.view, allRows())
}

// ViewAt returns the rows that a replica has applied.
func (c *Client) ViewAt(ctx context.Context, replica placement.NodeID) (*View, error) {
	view := NewView()
	return view, c.fetch(ctx, replica, view, allRows())
}

// Recovered returns the generation that the last recovery began, or 0.
func (v *View) Recovered() store.Era {
	epoch, _ := v.Epoch()
	return store.Era(epoch >> epochBits)
}

// Registration returns the node that a call of [rpc.RootPropose] registers, or nil.
func Registration(req *fabric.Message) *pb.NodeRow {
	r, err := rpc.RootPropose.DecodeRequest(req)
	var c pb.RootCommand
	if err != nil || decodeRow(r.Cmd, &c) != nil {
		return nil
	}
	return c.GetRegister().GetNode()
}

// allRows asks for every row, without waiting for a change.
func allRows() *pb.WatchRequest { return &pb.WatchRequest{After: []byte{0}} }

// ChangesSince returns what the view has beyond the rows of a replica, which must have applied its
// whole log. A view has committed changes only, so a recovery need not lose those that it has seen.
// Changes that do not fit into one command are reduced: to the topology, then to the members, then
// to nothing.
func (c *Client) ChangesSince(ctx context.Context, replica placement.NodeID) (*pb.MapChanges, error) {
	older, err := c.ViewAt(ctx, replica)
	if err != nil {
		return nil, err
	}
	had, _ := older.rows()
	has, epoch := c.view.rows()
	changes := &pb.MapChanges{Epoch: epoch, Rows: diffRows(had, has)}
	for _, cols := range [][]byte{{colName, colRange}, {colPG, colPolicy, colPlan}, {colCluster, colNode, colDisk, colGroup}} {
		if proto.Size(changes) > maxChanges {
			changes.Rows = slices.DeleteFunc(changes.Rows, func(r *pb.Row) bool { return slices.Contains(cols, r.Key[0]) })
		}
	}
	return changes, nil
}

// diffRows returns the changes that turn had into has, by key. A Raft group that both have keeps its
// row, which belongs with the voters in the replica's log.
func diffRows(had, has map[string][]byte) (changes []*pb.Row) {
	for _, key := range slices.Sorted(maps.Keys(has)) {
		if old, ok := had[key]; !ok || key[0] != colGroup && !bytes.Equal(old, has[key]) {
			changes = append(changes, &pb.Row{Key: []byte(key), Value: has[key]})
		}
	}
	for _, key := range slices.Sorted(maps.Keys(had)) {
		if _, ok := has[key]; !ok {
			changes = append(changes, &pb.Row{Key: []byte(key), Deleted: true})
		}
	}
	return changes
}

// rows returns the view as the root group stores it, by key.
func (v *View) rows() (rows map[string][]byte, epoch uint64) {
	v.mu.RLock()
	defer v.mu.RUnlock()
	rows = map[string][]byte{string(keyCluster): EncodeRow(v.cluster)}
	if v.plan != nil {
		rows[string(keyPlan)] = EncodeRow(v.plan)
	}
	for id, n := range v.nodes {
		rows[string(keyU32(colNode, uint32(id)))] = EncodeRow(n)
	}
	for id, d := range v.disks {
		rows[string(keyU32(colDisk, uint32(id)))] = EncodeRow(d)
	}
	for id, g := range v.groups {
		rows[string(keyU32(colGroup, id))] = EncodeRow(g)
	}
	for id, p := range v.policies {
		rows[string(keyPolicy(id))] = placement.AppendPolicy(nil, *p)
	}
	for id, pg := range v.pgs {
		rows[string(keyU32(colPG, uint32(id)))] = placement.AppendPG(nil, pg)
	}
	for ns, ranges := range v.ranges {
		for _, r := range ranges {
			rows[string(keyRange(ns, r.Start))] = EncodeRow(r)
		}
	}
	for kind, names := range v.names {
		for name, n := range names {
			rows[string(keyName(kind, name))] = EncodeRow(n)
		}
	}
	return rows, v.epoch
}
