package root

import (
	"context"

	pb "github.com/cairn-storage/cairn/proto"
)

// RecordBackup notes a metadata backup, or the failure of a scheduled one. A scheduled backup has
// an interval.
func (c *Client) RecordBackup(ctx context.Context, r *pb.BackupRecord) error {
	return c.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_RecordBackup{RecordBackup: r}}, nil)
}

func (ch *change) recordBackup(r *pb.BackupRecord) error {
	var c pb.ClusterRow
	if _, err := ch.get(keyCluster, &c); err != nil {
		return err
	}
	if c.Backup == nil {
		c.Backup = &pb.BackupRecord{}
	}
	b := c.Backup
	b.TakenMs, b.Error = max(b.TakenMs, r.TakenMs), r.Error
	if r.IntervalMs != 0 {
		b.IntervalMs = r.IntervalMs
		b.ScheduledMs = max(b.ScheduledMs, r.TakenMs)
	}
	ch.put(keyCluster, &c)
	return nil
}
