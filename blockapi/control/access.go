package control

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Snapshot is a volume at a moment.
type Snapshot struct {
	ID catalog.SnapshotID
	machine.Snapshot
}

// Volume returns the id of what it is a snapshot of.
func (s *Snapshot) Volume() catalog.VolumeID {
	return catalog.VolumeID{Family: s.ID.Family, Branch: s.Branch}
}

// Snapshot returns a snapshot that a user owns or that is shared with him.
func (s *Service) Snapshot(ctx context.Context, who string, id catalog.SnapshotID) (*Snapshot, error) {
	row, err := s.families.Snapshot(ctx, id.Family, id.Number)
	if err != nil {
		return nil, about(id, err)
	}
	ok, err := s.mayUse(ctx, who, row)
	if err == nil && !ok {
		err = noSnapshot(id)
	}
	return shown(who, &Snapshot{id, *row}), err
}

// shown leaves out what is only its owner's affair: the tags, and who else may use it.
func shown(who string, snap *Snapshot) *Snapshot {
	if !owns(who, snap.Owner) {
		snap.Tags = nil
		snap.Users = slices.DeleteFunc(snap.Users, func(u string) bool { return u != who })
	}
	return snap
}

func noSnapshot(id catalog.SnapshotID) error {
	return &store.Error{Op: "find snapshot", Kind: store.KindNotFound, Reason: machine.ReasonSnapshot, Resource: id.String()}
}

// own returns a snapshot that a user owns.
func (s *Service) own(ctx context.Context, who string, id catalog.SnapshotID) (*Snapshot, error) {
	snap, err := s.Snapshot(ctx, who, id)
	if err == nil && !owns(who, snap.Owner) {
		err = &store.Error{Op: "change snapshot", Kind: store.KindDenied, Resource: id.String(), Hint: "it belongs to another account; make a copy"}
	}
	return snap, err
}

// mayUse reports whether a user may read a snapshot and make volumes of it.
func (s *Service) mayUse(ctx context.Context, who string, snap *machine.Snapshot) (bool, error) {
	if owns(who, snap.Owner) || slices.Contains(snap.Users, who) {
		return true, nil
	}
	if !snap.Public {
		return false, nil
	}
	sharing, err := s.PublicSharing(ctx, snap.Owner)
	return sharing != SharingBlocked, err
}
