package control

import (
	"context"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// Archive begins to move a snapshot to the archive tier, where nothing can be made of it
// before it is restored: all of its data is copied to the economy class, and what only it
// had in the standard one is freed.
func (s *Service) Archive(ctx context.Context, who string, id catalog.SnapshotID) (*Snapshot, error) {
	return s.tier(ctx, who, id, machine.ArchivalInProgress, 0)
}

// Unarchive begins to copy a snapshot back from the archive tier, for ever or for a
// number of days, which may be given again. After these, the archive still has it.
func (s *Service) Unarchive(ctx context.Context, who string, id catalog.SnapshotID, days uint32) (*Snapshot, error) {
	to := machine.PermanentInProgress
	if days > 0 {
		to = machine.TemporaryInProgress
		if snap, err := s.own(ctx, who, id); err == nil && snap.Tier.Status == machine.TemporaryCompleted {
			to = machine.TemporaryCompleted
		}
	}
	return s.tier(ctx, who, id, to, days)
}

func (s *Service) tier(ctx context.Context, who string, id catalog.SnapshotID, to machine.TierStatus, days uint32) (*Snapshot, error) {
	if _, err := s.own(ctx, who, id); err != nil {
		return nil, err
	}
	if _, err := s.families.SetTier(ctx, id.Family, &machine.SetTier{Snapshot: id.Number, Status: to, Days: days}); err != nil {
		return nil, about(id, err)
	}
	snap, err := s.Snapshot(ctx, who, id)
	if err == nil && snap.Copy != nil {
		s.copies.add(catalog.VolumeID{Family: id.Family, Branch: snap.Copy.Branch})
	}
	return snap, afterwards(err)
}
