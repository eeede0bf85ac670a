package control

import (
	"context"
	"errors"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// failedFor is how long a snapshot stays to whose upload nobody came back.
const failedFor = 72 * time.Hour

// tidyFamily does what is due in a family. What somebody else has done meanwhile is
// refused as a conflict, which is no error here; and so is what the family's own
// clock says is not due yet.
func (s *Service) tidyFamily(ctx context.Context, ns store.NS) error {
	var errs []error
	note := func(err error) {
		if err != nil && !store.Is(err, store.KindConflict) && !store.Is(err, store.KindNotFound) {
			errs = append(errs, err)
		}
	}
	waits := make(map[machine.Branch]store.Time) // until when uploads wait for blocks
	err := s.eachVolume(ctx, ns, 0, func(v *Volume) error {
		if v.State == machine.VolumeFilling && v.Copy == nil {
			waits[v.Branch] = v.Lease
		}
		note(s.tidyVolume(ctx, v))
		return nil
	})
	note(err)
	err = s.eachSnapshot(ctx, ns, 0, func(snap *Snapshot) error {
		note(s.tidySnapshot(ctx, snap, waits[snap.Branch]))
		return nil
	})
	note(err)
	return errors.Join(errs...)
}

func (s *Service) due(at store.Time) bool { return at != 0 && at <= store.TimeOf(s.now()) }

func (s *Service) tidyVolume(ctx context.Context, v *Volume) error {
	switch {
	case copied(&v.Volume):
		s.copies.add(v.ID)
	case v.State == machine.VolumeActive && v.Modification.Running():
		return s.host.Reload(ctx, v.ID)
	case v.State == machine.VolumeRecoverable && s.due(v.Until):
		defer s.host.Tidy(v.ID.Family)
		return s.families.Purge(ctx, v.ID.Family, &machine.Purge{Branch: v.Branch})
	}
	return nil
}

func (s *Service) tidySnapshot(ctx context.Context, snap *Snapshot, waits store.Time) error {
	switch {
	case snap.State == machine.SnapshotRecoverable && s.due(snap.Until):
		defer s.host.Tidy(snap.ID.Family)
		return s.families.Purge(ctx, snap.ID.Family, &machine.Purge{Snapshot: snap.ID.Number})
	case snap.State == machine.SnapshotPending && s.due(waits):
		defer s.host.Tidy(snap.ID.Family)
		return s.families.FailSnapshot(ctx, snap.ID.Family, snap.ID.Number)
	case snap.State == machine.SnapshotFailed && s.due(snap.Completed+store.Time(failedFor.Milliseconds())):
		return s.families.DeleteSnapshot(ctx, snap.ID.Family, &machine.DeleteSnapshot{Snapshot: snap.ID.Number})
	case snap.Tier.Status == machine.TemporaryCompleted && s.due(snap.Tier.Until):
		_, err := s.families.SetTier(ctx, snap.ID.Family, &machine.SetTier{Snapshot: snap.ID.Number, Status: machine.ArchivalCompleted})
		s.host.Tidy(snap.ID.Family)
		return err
	case snap.Owner == Operator && valueOf(snap.Tags, heldTag) != "" && s.due(snap.Started+store.Time(heldFor.Milliseconds())):
		return s.tidyHeld(ctx, snap)
	}
	return nil
}
