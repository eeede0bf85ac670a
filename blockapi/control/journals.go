package control

import (
	"context"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// JournalsOn names the volumes, of all users, with a segment of their journal on one of
// the holders, if only one that is registered ahead.
func (s *Service) JournalsOn(ctx context.Context, holders []uint32) (names []string, err error) {
	for _, state := range []machine.VolumeState{machine.VolumeActive, machine.VolumeRecoverable} {
		for v, err := range s.Volumes(ctx, Operator, state, catalog.VolumeID{}) {
			if err != nil {
				return nil, err
			}
			switch segments, err := s.families.Segments(ctx, v.ID.Family, v.ID.Branch); {
			case err != nil:
				return nil, about(v.ID, err)
			case !segments.On(holders):
			case state == machine.VolumeRecoverable:
				names = append(names, v.ID.String()+" (restore it from the recycle bin first)")
			default:
				names = append(names, v.ID.String())
			}
		}
	}
	return names, nil
}
