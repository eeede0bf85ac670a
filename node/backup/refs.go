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
	return c.scanRows(ctx, func(rows []*pb.Row, _, _ int) error {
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
