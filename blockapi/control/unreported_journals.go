package control

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Journal is the part of a volume's journal that a new owner would have to read.
type Journal struct {
	Volume   *Volume
	Segments [][]uint32 // the holders of each
}

// UnreportedJournals returns the journals of the active volumes, of all users, that are not
// reported. It also names the impaired volumes, which costs no further read.
func (s *Service) UnreportedJournals(ctx context.Context, reported func(*Volume) bool) (journals []Journal, impaired []string, err error) {
	for v, err := range s.Volumes(ctx, Operator, machine.VolumeActive, catalog.VolumeID{}) {
		if err != nil {
			return nil, nil, err
		}
		if v.Impaired {
			impaired = append(impaired, v.ID.String())
		}
		if reported(v) {
			continue
		}
		segments, err := s.neededSegments(ctx, v)
		if err != nil {
			return nil, nil, err
		}
		if len(segments) > 0 {
			journals = append(journals, Journal{Volume: v, Segments: segments})
		}
	}
	return journals, impaired, nil
}

// NeededJournals returns the [Journal.Segments] of all users' volumes, also of those in the recycle
// bin, by the volumes' ids.
func (s *Service) NeededJournals(ctx context.Context) (map[string][][]uint32, error) {
	journals := map[string][][]uint32{}
	for _, state := range []machine.VolumeState{machine.VolumeActive, machine.VolumeRecoverable} {
		for v, err := range s.Volumes(ctx, Operator, state, catalog.VolumeID{}) {
			if err != nil {
				return nil, err
			}
			segments, err := s.neededSegments(ctx, v)
			if err != nil {
				return nil, err
			}
			if len(segments) > 0 {
				journals[v.ID.String()] = segments
			}
		}
	}
	return journals, nil
}

// neededSegments returns the holders of each segment that may have unflushed writes.
func (s *Service) neededSegments(ctx context.Context, v *Volume) (holders [][]uint32, err error) {
	if v.Epoch == 0 { // without a first owner there is no journal
		return nil, nil
	}
	segments, err := s.families.Segments(ctx, v.ID.Family, v.ID.Branch)
	if err != nil && !store.Is(err, store.KindNotFound) {
		return nil, about(v.ID, err)
	}
	for _, x := range segments.Needed(v.Flushed) {
		holders = append(holders, x.Holders)
	}
	return holders, nil
}

// StillImpaired returns the named volumes, except those that are known to be checked or deleted.
func (s *Service) StillImpaired(ctx context.Context, volumes []string) []string {
	return slices.DeleteFunc(slices.Clone(volumes), func(name string) bool {
		id, err := catalog.ParseVolumeID(name)
		if err != nil || ctx.Err() != nil {
			return false
		}
		v, err := s.Volume(ctx, Operator, id)
		if err != nil {
			return store.Is(err, store.KindNotFound)
		}
		return !v.Impaired || v.State != machine.VolumeActive
	})
}
