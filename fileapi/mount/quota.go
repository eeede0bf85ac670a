package mount

import (
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// PastQuota returns the quota that a directory of a snapshot had.
func (fs *FS) PastQuota(ctx context.Context, dir machine.Ino) (machine.Usage, error) {
	s, err := look(ctx, fs, 0, func(ctx context.Context) (*machine.Space, error) {
		return fs.rows.Space(ctx, dir)
	})
	if err != nil {
		return machine.Usage{}, err
	}
	return s.Limit, nil
}
