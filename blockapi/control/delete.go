package control

import (
	"context"
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Delete ends a volume that is not attached, and to which no client is connected
// unless by force; its snapshots and clones stay. With keepDays, or if a [Retention] says
// so, it stays in the recycle bin for so long, with its name, unless it is still being made.
func (s *Service) Delete(ctx context.Context, who string, id catalog.VolumeID, keepDays uint32, force bool) error {
	v, err := s.Volume(ctx, who, id)
	switch {
	case err != nil:
		return err
	case v.State == machine.VolumeRecoverable:
		return noVolume(id)
	case len(v.Attachments) > 0: // before anything is closed
		return &store.Error{Op: "delete volume", Kind: store.KindConflict, Reason: machine.ReasonInUse, Resource: id.String(), Hint: "detach it first"}
	}
	if !force {
		if err := s.unused(ctx, id); err != nil {
			return err
		}
	}
	if keepDays, err = s.retain(ctx, v.Tags, keepDays); err != nil {
		return err
	}
	if v.State == machine.VolumeActive {
		// What a full cluster cannot flush stays in the journal.
		if err := s.host.Release(ctx, id); err != nil && !store.Is(err, store.KindNoSpace) {
			return err
		}
	}
	if err := s.families.DeleteVolume(ctx, id.Family, &machine.DeleteVolume{Branch: id.Branch, Retain: keepDays}); err != nil {
		return about(id, err)
	}
	s.letGo(ctx, id.Family, v.Copy)
	s.host.Tidy(id.Family)
	return nil
}

// unused refuses the deletion of a volume that clients use, and names some of them.
func (s *Service) unused(ctx context.Context, id catalog.VolumeID) error {
	all, err := s.host.Presences(ctx, id)
	if err != nil {
		return err
	}
	var clients []string
	for _, p := range all {
		for _, c := range p.Clients {
			clients = append(clients, c.Address)
		}
	}
	if len(clients) == 0 {
		return nil
	}
	return &store.Error{
		Op: "delete volume", Kind: store.KindConflict, Reason: machine.ReasonInUse, Resource: id.String(),
		Err:  fmt.Errorf("%d connected: %s", len(clients), strings.Join(clients[:min(len(clients), 8)], ", ")),
		Hint: "disconnect its clients first, or run `cairn volume delete --force`",
	}
}

// DeleteSnapshot ends a snapshot. With keepDays, or if a [Retention] says so, it stays in
// the recycle bin for so long, where it is shared with nobody. A copy that is under way ends.
func (s *Service) DeleteSnapshot(ctx context.Context, who string, id catalog.SnapshotID, keepDays uint32) error {
	snap, err := s.own(ctx, who, id)
	if err != nil {
		return err
	}
	if snap.State == machine.SnapshotRecoverable {
		return noSnapshot(id)
	}
	if keepDays, err = s.retain(ctx, snap.Tags, keepDays); err != nil {
		return err
	}
	if err := s.families.DeleteSnapshot(ctx, id.Family, &machine.DeleteSnapshot{Snapshot: id.Number, Retain: keepDays}); err != nil {
		return about(id, err)
	}
	s.letGo(ctx, id.Family, snap.Copy)
	s.host.Tidy(id.Family)
	return nil
}

// Restore takes a volume out of the recycle bin, if its owner's quota has room for it.
func (s *Service) Restore(ctx context.Context, who string, id catalog.VolumeID) error {
	v, err := s.Volume(ctx, who, id)
	if err != nil {
		return err
	}
	return s.withinQuota(ctx, v.User, v.provisioned(), itself(id), func(ctx context.Context) error {
		return about(id, s.families.Restore(ctx, id.Family, &machine.Restore{Branch: id.Branch}))
	})
}

// RestoreSnapshot takes a snapshot out of the recycle bin.
func (s *Service) RestoreSnapshot(ctx context.Context, who string, id catalog.SnapshotID) error {
	if _, err := s.own(ctx, who, id); err != nil {
		return err
	}
	return about(id, s.families.Restore(ctx, id.Family, &machine.Restore{Snapshot: id.Number}))
}
