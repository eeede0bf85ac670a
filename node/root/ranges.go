package root

import (
	"context"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Ranges returns the ranges of a namespace, in order.
func (v *View) Ranges(ns store.NS) []*pb.RangeRow {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.ranges[ns]
}

// Reshaped returns the namespaces whose ranges have changed since their creation.
func (v *View) Reshaped() []store.NS {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return slices.Collect(maps.Keys(v.reshaped))
}

// Namespaces returns the registry entry of each namespace.
func (v *View) Namespaces() map[store.NS]store.Name {
	v.mu.RLock()
	defer v.mu.RUnlock()
	all := make(map[store.NS]store.Name, len(v.ranges))
	for nameKind, rows := range v.names {
		if kind, ok := namespaceKind(nameKind); ok {
			for _, r := range rows {
				all[store.MakeNS(kind, r.Id)] = NameOf(r)
			}
		}
	}
	return all
}

// Directory reads linearizably the ranges of a namespace that concern a group, or all if that is 0.
// A view will not do for changing rows: while it loads, it can mix two versions.
func (c *Client) Directory(ctx context.Context, ns store.NS, group uint32) (*pb.RangeDirectory, error) {
	return atLeader(ctx, c, rpc.RootReadRanges, &pb.RangeDirectory{Ns: uint64(ns), Group: group})
}

func (s *Server) readRanges(ctx context.Context, _ fabric.Peer, d *pb.RangeDirectory) (*pb.RangeDirectory, error) {
	g, err := s.replica()
	if err != nil {
		return nil, err
	}
	snap, err := g.Read(ctx)
	if err != nil {
		return nil, err
	}
	defer snap.Close()
	found, err := snap.Answer(func(rows raftgroup.Rows) (*pb.RangeDirectory, error) {
		return selectRanges(rows, store.NS(d.Ns), d.Group)
	}, sameMessage)
	return found, g.QueryError(err)
}

// selectRanges is [Client.Directory] on some rows.
func selectRanges(rows raftgroup.Rows, ns store.NS, group uint32) (*pb.RangeDirectory, error) {
	all, err := readDirectory(rows, ns)
	if err != nil {
		return nil, err
	}
	d := &pb.RangeDirectory{Ns: uint64(ns), Group: group, Version: directoryVersion(all)}
	if len(all) == 0 {
		d.Deleted, err = provenDeleted(rows, ns)
		if err != nil {
			return nil, err
		}
	}
	d.Ranges = slices.DeleteFunc(all, func(r *pb.RangeRow) bool { return group != 0 && !Concerns(r, group) })
	return d, nil
}

// Split divides a range at a key. This and the other changes fail with [ReasonChanged] unless the
// range is still as r has it.
func (c *Client) Split(ctx context.Context, r *pb.RangeRow, at []byte, manual bool) error {
	_, err := c.changeRange(ctx, r, &pb.ChangeRange{Change: &pb.ChangeRange_Split{Split: at}, Manual: manual})
	return err
}

// Merge adds a range to the one before it, which must be in the same group.
func (c *Client) Merge(ctx context.Context, r *pb.RangeRow) error {
	_, err := c.changeRange(ctx, r, &pb.ChangeRange{Change: &pb.ChangeRange_Merge{}})
	return err
}

// BeginMove has the leader of a range's group move it. It returns the range with the new move.
// An earlier attempt can then no longer commit.
func (c *Client) BeginMove(ctx context.Context, r *pb.RangeRow, to uint32) (*pb.RangeRow, error) {
	return c.changeRange(ctx, r, &pb.ChangeRange{Change: &pb.ChangeRange_Move{Move: to}})
}

// CommitMove gives a range to its target, which must have all rows.
func (c *Client) CommitMove(ctx context.Context, r *pb.RangeRow) error {
	_, err := c.changeRange(ctx, r, &pb.ChangeRange{Change: &pb.ChangeRange_Commit{}})
	return err
}

// AbortMove leaves a range where it is.
func (c *Client) AbortMove(ctx context.Context, r *pb.RangeRow) error {
	_, err := c.changeRange(ctx, r, &pb.ChangeRange{Change: &pb.ChangeRange_Abort{}})
	return err
}

func (c *Client) changeRange(ctx context.Context, r *pb.RangeRow, change *pb.ChangeRange) (*pb.RangeRow, error) {
	change.Ns = r.Ns
	change.Start = r.Start
	change.Gen = r.Gen
	var after pb.RangeRow
	return &after, c.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_ChangeRange{ChangeRange: change}}, &after)
}

// ReplaceRanges sets all ranges of a namespace, if its directory is at d's version.
func (c *Client) ReplaceRanges(ctx context.Context, d *pb.RangeDirectory) error {
	return c.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_ReplaceRanges{ReplaceRanges: d}}, nil)
}
