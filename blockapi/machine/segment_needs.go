package machine

import (
	"context"
	"math"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

var _ store.JournalOwner = (*Machine)(nil)

// SegmentNeeds implements [store.JournalOwner]: it reads a segment's row, and how far its
// volume is flushed.
func (*Machine) SegmentNeeds(ctx context.Context, rows store.Rows, l store.Log, number uint32) (store.SegmentNeeds, error) {
	client, branch := NewClient(rows), Branch(l.Num)
	needs := store.SegmentNeeds{Volume: FormatID(VolumePrefix, l.NS, uint32(branch))}
	segments, err := client.Segments(ctx, l.NS, branch)
	i := slices.IndexFunc(segments, func(s Segment) bool { return s.Number == number })
	switch {
	case store.Is(err, store.KindNotFound):
		return needs, nil
	case err != nil || i < 0:
		return needs, err
	}
	needs.Holders = segments[i].Holders
	needs.To = math.MaxUint64
	if segments[i].Sealed {
		needs.To = uint64(segments[i].End) + 1
	}
	switch row, err := client.Volume(ctx, l.NS, branch); {
	case err == nil:
		needs.From = uint64(row.Volume.Flushed) + 1
	case !store.Is(err, store.KindConflict): // in the recycle bin, all of its journal is kept
		return needs, err
	}
	return needs, nil
}
