package control

import (
	"context"
	"slices"

	"cairn/blockapi/catalog"
	"cairn/blockapi/machine"
)

// JournalsOn names the volumes, of all users, with a segment of their journal on one of
// the holders, if only one that is registered ahead. The segments of a volume in the
// recycle bin cannot be read: it is named if it was ever opened.
func (s *Service) JournalsOn(ctx context.Context, holders []uint32) (names []string, err error) {
	there := func(seg machine.Segment) bool {
		return slices.ContainsFunc(seg.Holders, func(h uint32) bool { return slices.Contains(holders, h) })
	}
	for v, err := range s.Volumes(ctx, Operator, machine.VolumeActive, catalog.VolumeID{}) {
		if err != nil {
			return nil, err
		}
		t, err := s.families.Volume(ctx, v.ID.Family, v.ID.Branch)
		if err != nil {
			return nil, about(v.ID, err)
		}
		if slices.ContainsFunc(t.Segments, there) {
			names = append(names, v.ID.String())
		}
	}
	for v, err := range s.Volumes(ctx, Operator, machine.VolumeRecoverable, catalog.VolumeID{}) {
		if err != nil {
			return nil, err
		}
		if v.Epoch > 0 {
			names = append(names, v.ID.String()+" (in the recycle bin)")
		}
	}
	return names, nil
}
