package host

import (
	"context"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/volume"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// OpenSnapshot opens a completed snapshot to be read. It needs no owner: each
// process reads it by itself.
func (h *Host) OpenSnapshot(ctx context.Context, id catalog.SnapshotID) (Device, error) {
	v, err := volume.OpenAt(ctx, h.volumes, id.Family, machine.Target{Snapshot: id.Number})
	if err != nil {
		return nil, err
	}
	return snapshot{v}, nil
}

// snapshot is a device that nobody can write to.
type snapshot struct{ *volume.View }

var errReadOnly = &store.Error{Op: "write to snapshot", Kind: store.KindDenied, Hint: "create a volume from the snapshot"}

func (snapshot) Write(_ context.Context, p []byte, _ int64, _ bool) error {
	arena.Put(p)
	return errReadOnly
}

func (snapshot) Trim(context.Context, int64, int64, bool) error         { return errReadOnly }
func (snapshot) Zero(context.Context, int64, int64, nbd.ZeroMode) error { return errReadOnly }
func (snapshot) Flush(context.Context) error                            { return nil }
func (snapshot) Cache(context.Context, int64, int64) error              { return nil }
