package node

import (
	"context"
	"math"
	"slices"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/node/scrub"
	"github.com/cairn-storage/cairn/store"
)

// journalNeeds is a [scrub.NeedsFunc]: it reads a segment's row, and how far its volume is
// flushed.
func (n *Node) journalNeeds(ctx context.Context, l store.Log, number uint32) (scrub.Needs, error) {
	rows, id := machine.NewClient(n.rows), catalog.VolumeID{Family: l.NS, Branch: machine.Branch(l.Num)}
	needs := scrub.Needs{Volume: id.String()}
	segments, err := rows.Segments(ctx, id.Family, id.Branch)
	i := slices.IndexFunc(segments, func(s machine.Segment) bool { return s.Number == number })
	switch {
	case store.Is(err, store.KindNotFound):
		return needs, nil
	case err != nil || i < 0:
		return needs, err
	}
	needs.Holders, needs.To = segments[i].Holders, math.MaxUint64
	if segments[i].Sealed {
		needs.To = uint64(segments[i].End) + 1
	}
	switch row, err := rows.Volume(ctx, id.Family, id.Branch); {
	case err == nil:
		needs.From = uint64(row.Volume.Flushed) + 1
	case !store.Is(err, store.KindConflict): // in the recycle bin, all of its journal is kept
		return needs, err
	}
	return needs, nil
}
