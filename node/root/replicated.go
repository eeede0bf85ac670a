package root

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// replicatedTimeout is how long WaitReplicated waits for all voters.
	replicatedTimeout = 5 * time.Second
	replicatedPoll    = 50 * time.Millisecond
)

// WaitReplicated returns once every voter of the root group, not only a majority, has applied all that was
// committed before the call. A recovery then keeps it, whichever voter survives. If a voter is down
// or behind, the error is [store.KindUnavailable].
func (c *Client) WaitReplicated(ctx context.Context) error {
	if err := c.Sync(ctx); err != nil {
		return err
	}
	epoch, _ := c.view.Epoch()
	ctx, cancel := context.WithTimeout(ctx, replicatedTimeout)
	defer cancel()
	for _, voter := range c.view.GroupNodes(uint32(Group)) {
		if err := c.waitApplied(ctx, voter, epoch); err != nil {
			return &store.Error{
				Op: "wait for all voters of the root group", Kind: store.KindUnavailable,
				Err:  fmt.Errorf("%s is down or behind: %w", c.view.Node(voter).GetName(), err),
				Hint: "bring that node back, or remove it",
			}
		}
	}
	return nil
}

// waitApplied waits until the replica on a node has reached an epoch.
func (c *Client) waitApplied(ctx context.Context, node placement.NodeID, epoch uint64) error {
	noRows, err := proto.Marshal(&pb.WatchRequest{After: []byte{0xff}})
	if err != nil {
		return err
	}
	for {
		var reply pb.WatchReply
		err := c.call(ctx, node, MethodWatch, noRows, &reply)
		if err != nil || reply.Epoch >= epoch {
			return err
		}
		if err := retry.Sleep(ctx, replicatedPoll); err != nil {
			return err
		}
	}
}
