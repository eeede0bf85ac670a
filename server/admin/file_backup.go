package admin

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/server/gateway"
)

// FilesystemBackup is the backup policy of a filesystem, and the snapshots that it has taken.
type FilesystemBackup struct {
	Enabled bool      `json:"enabled"`
	Days    int       `json:"days"` // for which each is kept
	Points  int       `json:"recovery_points"`
	Newest  time.Time `json:"newest,omitzero"`
}

// backupOf returns nil for a filesystem that never had the policy.
func backupOf(ctx context.Context, c *gateway.Files, f *catalog.Filesystem) (*FilesystemBackup, error) {
	s, err := f.Settings()
	if err != nil || s.Backup == nil {
		return nil, err
	}
	points, err := c.RecoveryPoints(ctx, f)
	b := &FilesystemBackup{Enabled: s.Backup.Enabled, Days: catalog.BackupDays, Points: len(points)}
	if len(points) > 0 {
		b.Newest = points[0].Taken.Std()
	}
	return b, err
}
