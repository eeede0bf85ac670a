package backup

import (
	"context"

	"github.com/cairn-storage/cairn/node/meta"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// EachRef calls visit for every blob reference in the metadata, with the namespace of its row
// and a description of the row. A member of a pack is given as that pack. Each group is read from a snapshot taken after the call began.
func (c Cluster) EachRef(ctx context.Context, visit func(ns store.NS, what string, blob store.BlobID)) error {
	return c.EachRefAndDebt(ctx, visit, nil)
}

// EachRefAndDebt is [Cluster.EachRef], and calls owed for every debt in the same snapshots.
func (c Cluster) EachRefAndDebt(ctx context.Context, visit func(store.NS, string, store.BlobID), owed func(meta.Debt)) error {
	return c.scanRows(ctx, meta.Scan{OnDebt: owed}, func(rows []*pb.Row, _, _ int) error {
		for _, row := range rows {
			ns, what, refs, err := meta.RefsOfRow(c.Machines, row.Key, row.Value)
			if err != nil {
				return err
			}
			for _, ref := range refs {
				visit(ns, what, ref.Blob.Stored())
			}
		}
		return nil
	})
}
