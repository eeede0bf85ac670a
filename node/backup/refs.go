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
	return c.VisitRefs(ctx, meta.RefVisitor{Ref: visit})
}

// VisitRefs is [Cluster.EachRef] for a caller that also needs the debts.
func (c Cluster) VisitRefs(ctx context.Context, v meta.RefVisitor) error {
	var debts []meta.Debt // of the current page, to follow its references
	scan := meta.Scan{}
	if v.Debt != nil {
		scan.OnDebt = func(d meta.Debt) { debts = append(debts, d) }
	}
	ended := 0
	return c.scanRows(ctx, scan, func(rows []*pb.Row, done, _ int) error {
		for _, row := range rows {
			ns, what, refs, err := meta.RefsOfRow(c.Machines, row.Key, row.Value)
			if err != nil {
				return err
			}
			for _, ref := range refs {
				v.Ref(ns, what, ref.Blob.Stored())
			}
		}
		for _, d := range debts {
			v.Debt(d)
		}
		debts = debts[:0]
		if done == ended || v.EndGroup == nil {
			return nil
		}
		ended = done
		return v.EndGroup()
	})
}
