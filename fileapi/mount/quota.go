package mount

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// PastQuota returns the quota that a directory of a snapshot had. Before cluster version 4 it returns
// none, because a node of an older release replies with the cluster's free space instead.
func (fs *FS) PastQuota(ctx context.Context, dir machine.Ino) (machine.Usage, error) {
	s, err := look(ctx, fs, 0, func(ctx context.Context) (*machine.Space, error) {
		upgraded, err := fs.rows.RemovalsUpgraded(ctx)
		if err != nil || !upgraded {
			return &machine.Space{}, err
		}
		return fs.rows.Space(ctx, dir)
	})
	if err != nil {
		return machine.Usage{}, err
	}
	return s.Limit, nil
}
