package node

import (
	"context"

	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/ranges"
	"github.com/cairn-storage/cairn/placement/rangeplan"
)

// Ranges returns the node's way to the ranges of the metadata. It may be used once the node is ready.
func (n *Node) Ranges() ranges.Cluster { return ranges.Cluster{Root: n.root, Rows: n.rows} }

// tendRanges starts the reconciler of the groups that this node leads, and its balancer.
func (n *Node) tendRanges(ctx context.Context) {
	balancer := &ranges.Balancer{
		Cluster: n.Ranges(), Limits: rangeplan.Limits{Bytes: n.cfg.RangeBytes(), Writes: float64(n.cfg.Ranges.Writes)},
		Window: n.cfg.Ranges.Window, NodesPerGroup: n.cfg.NodesPerMetaGroup, Logger: n.log, Retries: n.retries,
		Leads: func() bool { return n.leadsRoot() && !n.root.View().Cluster().Importing },
	}
	n.running.Go(func() { balancer.Run(ctx) })
	n.running.Go(func() { meta.NewRangeReconciler(n.meta, n.rows, n.retries, n.opts.Killpoint).Run(ctx) })
}

// repairRanges is the last step of a recovery.
func (n *Node) repairRanges(ctx context.Context) error {
	select {
	case <-n.ready:
		return n.Ranges().Repair(ctx)
	case <-ctx.Done():
		return ctx.Err()
	}
}
