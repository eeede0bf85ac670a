package control

import (
	"context"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
)

// Modify changes size, type or performance while the volume is used. The new values
// hold when it returns with [machine.ModificationCompleted]. If the volume's host could
// not be told, the modification is still under way, and Tidy goes on with it. A larger
// size needs room in the owner's quota.
func (s *Service) Modify(ctx context.Context, who string, id catalog.VolumeID, x *machine.Modify) (*machine.Modification, error) {
	v, err := s.Volume(ctx, who, id)
	if err != nil {
		return nil, err
	}
	x.Branch = id.Branch
	var m *machine.Modification
	begin := func(ctx context.Context) (err error) {
		m, err = s.families.Modify(ctx, id.Family, x)
		return about(id, err)
	}
	if x.Size > v.Size {
		err = s.withinQuota(ctx, v.User, x.Size, itself(id), begin)
	} else {
		err = begin(ctx)
	}
	if err != nil {
		return nil, err
	}
	if err := s.host.Reload(ctx, id); err != nil {
		s.log.Warn("cannot notify the volume's owner of a modification; it takes effect later", "volume", id, "err", err)
	}
	if v, err := s.Volume(ctx, who, id); err == nil {
		m = &v.Modification
	}
	return m, nil
}

// Set changes flags of a volume or of an attachment. It may be repeated, and should be
// if it fails.
func (s *Service) Set(ctx context.Context, who string, id catalog.VolumeID, x *machine.SetVolume) error {
	if _, err := s.Volume(ctx, who, id); err != nil {
		return err
	}
	x.Branch = id.Branch
	if err := s.families.SetVolume(ctx, id.Family, x); err != nil {
		return about(id, err)
	}
	return s.host.Reload(ctx, id)
}
