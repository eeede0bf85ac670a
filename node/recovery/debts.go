package recovery

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// probeTimeout bounds the search for shards that arrived late. Those not found by then count as
// missing.
const probeTimeout = 3 * time.Second

// shortBlobs counts a group's blobs that were acknowledged without all their shards, because a
// node was down or slow, and have too few of them on the survivors.
func (s Survivor) shortBlobs(ctx context.Context, g *raftgroup.Group, lost []uint32) (short uint64, err error) {
	if g.ID() == root.Group {
		return 0, nil
	}
	rows, err := g.ReadLocal()
	if err != nil {
		return 0, err
	}
	defer rows.Close()
	for debt, err := range meta.Debts(rows, store.BlobID{}) {
		if err != nil {
			return 0, err
		}
		if !s.readable(ctx, debt, lost) {
			short++
		}
	}
	return short, nil
}

func (s Survivor) readable(ctx context.Context, debt meta.Debt, lost []uint32) bool {
	pg := s.Root.View().PG(placement.PGID(debt.Blob.PG()))
	if pg == nil {
		return false
	}
	need := int(s.Root.View().Policy(pg.Policy).K)
	owed := map[int]placement.NodeID{}
	for slot, holder := range pg.Holders {
		switch node := s.Root.View().Disk(holder).GetNode(); {
		case slices.Contains(lost, node):
		case debt.Missing&(1<<slot) == 0:
			need--
		default:
			owed[slot] = placement.NodeID(node)
		}
	}
	for slot, node := range owed {
		if need <= 0 || ctx.Err() != nil {
			break
		}
		shard := disk.ShardID{Blob: debt.Blob, Index: pg.Encoding.Index(slot)}
		if _, err := data.NewClient(s.Fabric).Describe(ctx, node, pg.Holders[slot], shard); err == nil {
			need--
		}
	}
	return need <= 0
}
