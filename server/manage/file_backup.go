package manage

import (
	"context"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/server/gateway"
)

// backupOf returns nil for a filesystem that never had the policy.
func backupOf(ctx context.Context, c *gateway.Files, f *catalog.Filesystem) (*client.FilesystemBackup, error) {
	s, err := f.Settings()
	if err != nil || s.Backup == nil {
		return nil, err
	}
	points, err := c.RecoveryPoints(ctx, f)
	b := &client.FilesystemBackup{Enabled: s.Backup.Enabled, Days: catalog.BackupDays, RecoveryPoints: len(points)}
	if len(points) > 0 {
		b.Newest = points[0].Taken.Std()
	}
	return b, err
}
