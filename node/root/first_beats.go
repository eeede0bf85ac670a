package root

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// repeatInterval is how often a node repeats its heartbeat while it knows nothing about some nodes.
const repeatInterval = BeatInterval / 5

// catchFirstBeats repeats a heartbeat, until the next one is due, while the reply lacks nodes that a new
// leader may hear at any moment. A node that has just started has no earlier picture to place writes by.
func (c *Client) catchFirstBeats(ctx context.Context, req *pb.HeartbeatRequest, due time.Time) {
	for time.Until(due) > repeatInterval && slices.ContainsFunc(c.view.Nodes(), c.awaitsFirstBeat) {
		if retry.Sleep(ctx, repeatInterval) != nil {
			return
		}
		c.beatOnce(ctx, req)
	}
}

// awaitsFirstBeat reports whether no leader has reported a node, and this one does not miss it yet.
func (c *Client) awaitsFirstBeat(n *pb.NodeRow) bool {
	id := placement.NodeID(n.Id)
	return !n.Removed && !c.live.LastKnown(id).Heard && c.live.Presumed(id) == Unknown
}
