package local

import (
	"context"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/store"
)

var _ capacity.Engine = failover{}

// Space implements [capacity.Meter].
func (s failover) Space(ctx context.Context, ns store.NS, f capacity.Freshness) capacity.Space {
	if r := s.cell.serving(); r != nil {
		return r.node.Meter().Space(ctx, ns, f)
	}
	return capacity.Space{}
}

// BeginRead begins the read at every node that serves, so that it stays known when one
// of them stops.
func (s failover) BeginRead() capacity.Read {
	var all reads
	for _, m := range s.cell.members {
		if r := m.run.Load(); r != nil && r.serves() {
			all = append(all, capacity.BeginRead(r.node.Store()))
		}
	}
	return all
}

// reads is one read on several nodes.
type reads []capacity.Read

func (all reads) Narrow(blobs []store.BlobID) {
	for _, r := range all {
		r.Narrow(blobs)
	}
}

func (all reads) Widen() {
	for _, r := range all {
		r.Widen()
	}
}

func (all reads) Done() {
	for _, r := range all {
		r.Done()
	}
}
