package space

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/store"
)

// Reads tells which dead blobs the reads that run in the cluster may still need.
type Reads struct {
	// Watermark is a time on the caller's monotonic clock. A blob that had no reference
	// before then is needed by no read, unless it is in Blobs.
	Watermark time.Time
	Blobs     map[store.BlobID]bool
}

// Reads asks every node that is not down for its reads. It fails unless all answer.
func (m *Meter) Reads(ctx context.Context) (Reads, error) {
	nodes := m.nodes()
	sent := time.Now()
	answers := askAll(ctx, m.fabric, nodes, rpc.SpaceReads, (*NodeReads).wire)
	out := Reads{Blobs: map[store.BlobID]bool{}}
	var oldest time.Duration
	for _, node := range nodes {
		r := answers[node]
		if r == nil {
			return Reads{}, store.Errorf(store.KindUnavailable, "list running reads", "node %d does not respond", node)
		}
		oldest = max(oldest, r.Oldest)
		for _, b := range r.Blobs {
			out.Blobs[b] = true
		}
	}
	out.Watermark = sent.Add(-oldest)
	return out, nil
}
