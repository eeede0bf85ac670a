package host

import (
	"context"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume"
	"github.com/cairn-storage/cairn/store"
)

// engine is what a host needs of [volume.Volume].
type engine interface {
	blockIO

	Snapshot(ctx context.Context, x *machine.CreateSnapshot) (machine.SnapshotID, error)
	Clone(ctx context.Context, x *machine.CreateVolume) (machine.Branch, error)
	Reload(ctx context.Context) error
	Info() machine.Volume
	Stats() volume.Stats
	Confirm(ctx context.Context) error
	Cut() bool
	Lost() <-chan struct{}
	Close(ctx context.Context) error
}

// openVolume makes this process the owner of a volume.
func (h *Host) openVolume(ctx context.Context, id catalog.VolumeID, force bool) (engine, error) {
	return volume.Open(ctx, h.volumes, id.Family, id.Branch, force)
}

// isLost reports whether an error says that another process owns the volume.
func isLost(err error) bool {
	return store.Is(err, store.KindPrecondition) && store.ReasonOf(err) == machine.ReasonEpoch
}
