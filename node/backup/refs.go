package backup

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/node/leader"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// EachRef calls visit for every blob reference in the metadata, with the namespace of its row
// and a description of the row. Each group is read from a snapshot taken after the call began.
func (c Cluster) EachRef(ctx context.Context, visit func(ns store.NS, what string, blob store.BlobID)) error {
	for _, g := range c.Root.View().Groups() {
		if g.Id == uint32(root.Group) {
			continue
		}
		if err := c.eachRefOf(ctx, g, visit); err != nil {
			return fmt.Errorf("read the references of group %d: %w", g.Id, err)
		}
	}
	return nil
}

func (c Cluster) eachRefOf(ctx context.Context, group *pb.GroupRow, visit func(store.NS, string, store.BlobID)) error {
	snaps, err := pinAll(ctx, c.Fabric, leader.New(c.Fabric), c.Root.View(), group)
	defer release(ctx, snaps)
	if err != nil {
		return err
	}
	for {
		page, err := snaps[0].next(ctx)
		if err != nil {
			return err
		}
		for _, row := range page.Rows {
			ns, what, refs, err := meta.RefsOfRow(c.Machines, row.Key, row.Value)
			if err != nil {
				return err
			}
			for _, ref := range refs {
				visit(ns, what, ref.Blob)
			}
		}
		if !page.More {
			return nil
		}
	}
}
