package volume

import (
	"context"

	"github.com/cairn-storage/cairn/blockapi/machine"
)

// Snapshot takes a snapshot of the volume as it is now: with every write that has
// returned, and with none that comes later. The volume serves on, and nothing is
// copied; the snapshot is completed when the writes before it are flushed, which
// begins at once. Branch, Epoch and LSN of x are filled in.
func (v *Volume) Snapshot(ctx context.Context, x *machine.CreateSnapshot) (machine.SnapshotID, error) {
	v.point.Lock()
	defer v.point.Unlock()
	lsn, err := v.pin(ctx)
	if err != nil {
		return 0, err
	}
	defer v.unpin()
	x.Branch, x.Epoch, x.LSN = v.branch, v.epoch, lsn
	return v.rows.CreateSnapshot(ctx, v.family, x)
}

// Clone makes a volume that begins as this one is now. It waits for a flush. Head,
// Epoch and LSN of x are filled in, and the encryption, unless x has another wrapping of
// the same data key.
func (v *Volume) Clone(ctx context.Context, x *machine.CreateVolume) (machine.Branch, error) {
	v.point.Lock()
	defer v.point.Unlock()
	lsn, err := v.pin(ctx)
	if err != nil {
		return 0, err
	}
	defer v.unpin()
	if err := v.flushTo(ctx, lsn); err != nil {
		return 0, err
	}
	if !x.Encryption.On() {
		x.Encryption = v.info.Load().Encryption
	}
	x.Snapshot, x.Head, x.Epoch, x.LSN = 0, v.branch, v.epoch, lsn
	return v.rows.CreateVolume(ctx, v.family, x)
}

// pin fixes a moment: a layer ends there, so that a flush does, and none goes beyond
// it until unpin. The log up to it is durable. A command about the moment that takes
// effect after unpin is right still, or refused because the flush has gone on.
func (v *Volume) pin(ctx context.Context) (machine.LSN, error) {
	if err := v.sure(ctx); err != nil {
		return 0, err
	}
	v.mu.Lock()
	lsn := v.log.Last()
	v.cutLocked(lsn)
	v.flush.hold = max(lsn, 1)
	v.mu.Unlock()
	if err := v.log.Wait(ctx, lsn, true); err != nil {
		v.unpin()
		return 0, err
	}
	return lsn, nil
}

func (v *Volume) unpin() {
	v.mu.Lock()
	v.flush.hold = 0
	v.mu.Unlock()
	v.wakeFlusher()
}
