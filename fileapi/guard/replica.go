package guard

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/catalog"
)

// ReplicaActions returns the actions, without their service, that a caller needs on an existing
// filesystem to make it a replica. Taking a protected one amounts to turning its protection off.
func ReplicaActions(ctx context.Context, files *catalog.Catalog, f *catalog.Filesystem) ([]string, error) {
	settings, err := f.Settings()
	if err != nil {
		return nil, err
	}
	replica, err := files.Rows(f).Replica(ctx)
	if err != nil {
		return nil, err
	}
	if settings.Unprotected || replica.Of != 0 {
		return []string{"ReplicationWrite"}, nil
	}
	return []string{"ReplicationWrite", "UpdateFileSystemProtection"}, nil
}
