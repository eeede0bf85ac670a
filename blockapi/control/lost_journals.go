package control

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// LostJournals names the active volumes, of all users, that have a journal segment on lost
// holders only, and those that were recovered without some of their writes.
func (s *Service) LostJournals(ctx context.Context, lost []uint32) (unreadable, impaired []string, err error) {
	gone := func(holders []uint32) bool {
		return len(holders) > 0 && !slices.ContainsFunc(holders, func(h uint32) bool { return !slices.Contains(lost, h) })
	}
	for v, err := range s.Volumes(ctx, Operator, machine.VolumeActive, catalog.VolumeID{}) {
		if err != nil {
			return nil, nil, err
		}
		segments, err := s.neededSegments(ctx, v)
		switch {
		case err != nil:
			return nil, nil, err
		case slices.ContainsFunc(segments, gone):
			unreadable = append(unreadable, v.ID.String())
		case v.Impaired:
			impaired = append(impaired, v.ID.String())
		}
	}
	return unreadable, impaired, nil
}
