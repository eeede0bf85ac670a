package node

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/placement"
)

// fallbackInterval is how often the disks are asked for shards of fallback groups.
const fallbackInterval = 2 * time.Second

// watchFallbacks keeps the list of the fallback groups that this node's disks
// have shards of. It is apart from the heartbeat that carries the list, because a
// disk that hangs must not make the node look dead.
func (n *Node) watchFallbacks(ctx context.Context) {
	for ctx.Err() == nil {
		disks := n.disks.data.ByID()
		fallbacks := slices.DeleteFunc(n.root.View().PGs(), func(pg *placement.PG) bool { return pg.Class != placement.PGFallback })
		used := health.UsedPGs(ctx, fallbacks, disks)
		n.fallbacks.Store(&used)
		retry.Sleep(ctx, fallbackInterval)
	}
}
