package meta

import (
	"context"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/leader"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// AtGroup runs try at the leader of a group.
func (c *Client) AtGroup(ctx context.Context, group uint32, try func(context.Context, placement.NodeID) error) error {
	return c.finder.Call(ctx, func(context.Context) (leader.Target, error) {
		t := leader.Target{Group: raftgroup.GroupID(group), Members: c.root.View().GroupNodes(group)}
		if len(t.Members) == 0 {
			return t, store.Errorf(store.KindUnavailable, "route", "metadata group %d has no members in the map", group)
		}
		return t, nil
	}, try)
}

// toGroup runs a command of the host in a group, once.
func (c *Client) toGroup(ctx context.Context, group uint32, cmd *pb.MetaCommand) error {
	session := c.sessions.With(raftgroup.GroupID(group))
	name := session.Begin()
	defer session.End(name.Seq)
	return c.AtGroup(ctx, group, func(ctx context.Context, to placement.NodeID) error {
		_, err := c.send(ctx, to, group, name, cmd)
		return err
	})
}

// Reshape brings a group's ranges of a namespace to what the root's directory has now. Anybody may
// do that at any time.
func (c *Client) Reshape(ctx context.Context, ns store.NS, group uint32) error {
	return c.reshape(ctx, ns, group, false)
}

// ForceReshape is [Client.Reshape] after a recovery. It also drops rows that the group still serves.
func (c *Client) ForceReshape(ctx context.Context, ns store.NS, group uint32) error {
	return c.reshape(ctx, ns, group, true)
}

func (c *Client) reshape(ctx context.Context, ns store.NS, group uint32, force bool) error {
	d, err := c.root.Directory(ctx, ns, group)
	if err != nil || d.Version == 1 || d.Version == 0 && !d.Deleted {
		return err
	}
	if d.Version == 0 {
		d.Version = deleted
	}
	want := wantedLayout(ns, d.Version, d.Ranges, group)
	want.Force = force
	return c.toGroup(ctx, group, &pb.MetaCommand{Cmd: &pb.MetaCommand_Reshape{Reshape: want}})
}

// Layouts returns, linearizably, what a group has of a namespace. For namespace 0 it returns what it
// has of all whose ranges have changed.
func (c *Client) Layouts(ctx context.Context, group uint32, ns store.NS) ([]*pb.MetaLayout, error) {
	var layouts []*pb.MetaLayout
	err := c.AtGroup(ctx, group, func(ctx context.Context, to placement.NodeID) error {
		reply, err := rpc.MetaLayouts.Call(ctx, c.fabric, to, &pb.MetaAskRequest{Group: group, Ns: uint64(ns)})
		layouts = reply.GetLayouts()
		return err
	})
	return layouts, err
}

func (s *Server) layouts(ctx context.Context, _ fabric.Peer, q *pb.MetaAskRequest) (*pb.MetaLayouts, error) {
	g, err := s.group(q.Group)
	if err != nil {
		return nil, err
	}
	snap, err := g.ReadIndex(ctx)
	if err != nil {
		return nil, err
	}
	snap.Close()
	var reply pb.MetaLayouts
	for ns, has := range g.mirror.all {
		if has.version != deleted && (ns == store.NS(q.Ns) || q.Ns == 0 && has.version > 1) {
			reply.Layouts = append(reply.Layouts, layoutOf(ns, has.version, has.ranges))
		}
	}
	return &reply, nil
}
