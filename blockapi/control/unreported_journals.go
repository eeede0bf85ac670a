package control

import (
	"context"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Journal is the part of a volume's journal that a new owner would have to read.
type Journal struct {
	Volume   *Volume
	Segments [][]uint32 // the holders of each
}

// UnreportedJournals returns the journals of the active volumes, of all users, that are not reported.
func (s *Service) UnreportedJournals(ctx context.Context, reported func(*Volume) bool) (journals []Journal, err error) {
	for v, err := range s.Volumes(ctx, Operator, machine.VolumeActive, catalog.VolumeID{}) {
		if err != nil {
			return nil, err
		}
		if v.Epoch == 0 || reported(v) { // without a first owner there is no journal
			continue
		}
		segments, err := s.families.Segments(ctx, v.ID.Family, v.ID.Branch)
		if err != nil && !store.Is(err, store.KindNotFound) {
			return nil, about(v.ID, err)
		}
		j := Journal{Volume: v}
		for _, x := range segments {
			if !x.Sealed || x.End > v.Flushed {
				j.Segments = append(j.Segments, x.Holders)
			}
		}
		if len(j.Segments) > 0 {
			journals = append(journals, j)
		}
	}
	return journals, nil
}
