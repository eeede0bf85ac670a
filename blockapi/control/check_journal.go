package control

import (
	"context"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/volume"
	"github.com/cairn-storage/cairn/store"
)

// CheckJournal is [volume.CheckJournal] for a volume of any user.
func (s *Service) CheckJournal(ctx context.Context, journals store.Journals, id catalog.VolumeID, holders []uint32) error {
	return volume.CheckJournal(ctx, volume.Config{Store: s.store, Journals: journals, Keys: s.keys}, id.Family, id.Branch, holders)
}

// JournalOwner returns the process that the row of a volume names as its owner, in any state of the volume.
func (s *Service) JournalOwner(ctx context.Context, id catalog.VolumeID) (string, error) {
	row, err := s.families.Volume(ctx, id.Family, id.Branch)
	if err != nil {
		return "", about(id, err)
	}
	return row.Volume.Owner, nil
}
