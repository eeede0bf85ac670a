package chaos

import (
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"
)

// census is a node's answer to GET /v1/census.
type census struct{ Unreferenced, Queued []string }

// countOrphans asks all nodes at once, so that they see the same delete queues.
func (r *run) countOrphans(ctx context.Context) error {
	r.say("counting orphans")
	ctx, cancel := context.WithTimeout(ctx, r.Patience)
	defer cancel()
	parts := make([]census, len(r.cluster.Nodes()))
	var g errgroup.Group
	for i, n := range r.cluster.Nodes() {
		g.Go(func() error { return n.Get(ctx, "/v1/census", &parts[i]) })
	}
	if err := g.Wait(); err != nil {
		return fmt.Errorf("count orphans: %w", err)
	}
	r.report.Orphans = new(orphans(parts))
	return nil
}

func orphans(parts []census) int {
	blobs := map[string]bool{}
	for _, p := range parts {
		for _, blob := range p.Unreferenced {
			blobs[blob] = true
		}
	}
	for _, p := range parts {
		for _, blob := range p.Queued {
			delete(blobs, blob)
		}
	}
	return len(blobs)
}
