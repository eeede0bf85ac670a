package root

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// replicatedTimeout is how long WaitReplicated waits for all nodes.
	replicatedTimeout = 5 * time.Second
	replicatedPoll    = 50 * time.Millisecond
)

// WaitReplicated returns once a recovery would keep the keys that were committed before the call,
// whichever node survives. Every voter of the root group, not only a majority, has then applied them,
// and every former voter has [SavedKeys]. Only a node itself knows whether it
// is one. If a node is down or behind, the error is [store.KindUnavailable].
func (c *Client) WaitReplicated(ctx context.Context) error {
	return c.waitReplicated(ctx, func(error) bool { return false })
}

// WaitReplicatedToRunning is [Client.WaitReplicated] for the nodes that respond. The others get no
// later change of the metadata either.
func (c *Client) WaitReplicatedToRunning(ctx context.Context) error {
	return c.waitReplicated(ctx, func(err error) bool {
		return ctx.Err() == nil && (store.Is(err, store.KindUnavailable) || store.Is(err, store.KindTimeout))
	})
}

var errBehind = errors.New("its replica of the root group has not caught up")

func (c *Client) waitReplicated(ctx context.Context, excused func(error) bool) error {
	if err := c.Sync(ctx); err != nil {
		return err
	}
	epoch, _ := c.view.Epoch()
	ctx, cancel := context.WithTimeout(ctx, replicatedTimeout)
	defer cancel()
	voters := c.view.GroupNodes(uint32(Group))
	var calls errgroup.Group
	for _, row := range c.view.Nodes() {
		node := placement.NodeID(row.Id)
		calls.Go(func() error {
			var err error
			if slices.Contains(voters, node) {
				err = c.waitApplied(ctx, node, epoch)
			} else {
				_, err = rpc.RootSaveKeys.Call(ctx, c.fabric, node, nil)
			}
			if err == nil || excused(err) {
				return nil
			}
			return &store.Error{
				Op: "replicate keys", Kind: store.KindUnavailable,
				Err:  fmt.Errorf("%s is down or behind: %w", row.Name, err),
				Hint: "bring that node back, or remove it",
			}
		})
	}
	return calls.Wait()
}

// waitApplied waits until the replica on a node has reached an epoch.
func (c *Client) waitApplied(ctx context.Context, node placement.NodeID, epoch uint64) error {
	noRows := &pb.WatchRequest{After: []byte{0xff}}
	for responded := false; ; responded = true {
		reply, err := rpc.RootWatch.Call(ctx, c.fabric, node, noRows)
		if err != nil && responded {
			return errBehind
		}
		if err != nil || reply.Epoch >= epoch {
			return err
		}
		if err := retry.Sleep(ctx, replicatedPoll); err != nil {
			return errBehind
		}
	}
}
