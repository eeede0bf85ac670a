package node

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/store"
)

// segmentNeeds asks the state machine that owns a journal about one of its segments.
func (n *Node) segmentNeeds(ctx context.Context, l store.Log, segment uint32) (store.SegmentNeeds, error) {
	for _, m := range n.opts.Machines {
		if owner, ok := m.(store.JournalOwner); ok && m.Kind() == l.NS.Kind() {
			return owner.SegmentNeeds(ctx, n.rows, l, segment)
		}
	}
	return store.SegmentNeeds{}, fmt.Errorf("no state machine owns the journals of namespace %d", l.NS)
}
