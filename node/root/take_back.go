package root

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// TakeBack marks a disk in that was marked out with its removed node, and is now registered with
// another one. The planner does the same by itself for a disk that had failed or was silent.
func (c *Client) TakeBack(ctx context.Context, id placement.DiskID) error {
	if err := c.Sync(ctx); err != nil {
		return err
	}
	if d := c.view.Disk(id); d.GetReason() != RemovedReason && placement.AdminState(d.GetAdmin()) != placement.DiskRetired {
		return nil
	}
	for c.live.Disk(id) == nil { // until the planner hears of the disk, it may retire it
		if err := retry.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
	return c.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_SetDisk{
		SetDisk: &pb.SetDisk{Disk: uint32(id), Admin: uint32(placement.DiskIn), Reason: "it was reopened"},
	}}, nil)
}
