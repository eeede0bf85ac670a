package backup

import (
	"context"
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/node/leader"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// maxRescans is how often a scan reads again the groups to which ranges have moved behind its back.
const maxRescans = 10

// scanRows calls visit with every page of the machines' rows, and with the number of groups that are
// done. Each group is read from a snapshot taken after the call began. A row may come twice.
func (c Cluster) scanRows(ctx context.Context, scan meta.Scan, visit func(rows []*pb.Row, done, groups int) error) error {
	queue := slices.DeleteFunc(c.Root.View().Groups(), func(g *pb.GroupRow) bool { return g.Id == uint32(root.Group) })
	done := 0
	for range maxRescans {
		groups := done + len(queue)
		for _, g := range queue {
			err := c.scanGroup(ctx, g, &scan, func(rows []*pb.Row, last bool) error {
				if last {
					done++
				}
				return visit(rows, done, groups)
			})
			if err != nil {
				return fmt.Errorf("read group %d: %w", g.Id, err)
			}
		}
		if err := c.Root.Sync(ctx); err != nil {
			return err
		}
		queue = missedGroups(c.Root.View(), &scan)
		if len(queue) == 0 {
			return nil
		}
	}
	return &store.Error{Op: "read the metadata", Kind: store.KindUnavailable, Hint: "its ranges keep moving; try again later"}
}

func (c Cluster) scanGroup(ctx context.Context, group *pb.GroupRow, scan *meta.Scan, visit func(rows []*pb.Row, last bool) error) error {
	snaps, err := c.pinAll(ctx, leader.New(c.Fabric), c.Root.View(), group)
	defer release(ctx, snaps)
	if err != nil {
		return err
	}
	scan.BeginGroup()
	defer scan.EndGroup()
	for {
		page, err := snaps[0].next(ctx)
		if err != nil {
			return err
		}
		var rows []*pb.Row
		for _, row := range page.Rows {
			if counts, err := scan.Counts(row); err != nil {
				return err
			} else if counts {
				rows = append(rows, row)
			}
		}
		if err := visit(rows, !page.More); err != nil || !page.More {
			return err
		}
	}
}

// missedGroups returns the groups that own ranges which a scan has not seen.
func missedGroups(view *root.View, scan *meta.Scan) []*pb.GroupRow {
	missed := map[uint32]bool{}
	for _, ns := range view.Reshaped() {
		for _, r := range view.Ranges(ns) {
			missed[r.Group] = missed[r.Group] || !scan.Covers(r)
		}
	}
	return slices.DeleteFunc(view.Groups(), func(g *pb.GroupRow) bool { return !missed[g.Id] })
}
