package volumeops

import (
	"slices"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/permit"
)

// Lock is [control.Service.Lock].
func (s *Service) Lock(c *caller.Caller, name string, lock *machine.LockSnapshot) (*control.Snapshot, error) {
	x, err := s.onSnapshot(c, "ec2:LockSnapshot", name)
	if err != nil {
		return nil, err
	}
	return s.volumes.Lock(c.Context(), c.Scope(), x.ID, lock)
}

// Unlock is [control.Service.Unlock].
func (s *Service) Unlock(c *caller.Caller, name string) error {
	x, err := s.onSnapshot(c, "ec2:UnlockSnapshot", name)
	if err != nil {
		return err
	}
	return s.volumes.Unlock(c.Context(), c.Scope(), x.ID)
}

// Archive is [control.Service.Archive].
func (s *Service) Archive(c *caller.Caller, name string) (*control.Snapshot, error) {
	x, err := s.onSnapshot(c, "ec2:ModifySnapshotTier", name)
	if err != nil {
		return nil, err
	}
	return s.volumes.Archive(c.Context(), c.Scope(), x.ID)
}

// Unarchive is [control.Service.Unarchive].
func (s *Service) Unarchive(c *caller.Caller, name string, days uint32) (*control.Snapshot, error) {
	x, err := s.onSnapshot(c, "ec2:RestoreSnapshotTier", name)
	if err != nil {
		return nil, err
	}
	return s.volumes.Unarchive(c.Context(), c.Scope(), x.ID, days)
}

// Share changes who may use a snapshot. keys say whom the request adds and removes. change looks
// those up, so it is called only for a caller who is allowed.
func (s *Service) Share(c *caller.Caller, name string, keys iam.Keys, change func() (*machine.ShareSnapshot, error)) error {
	x, err := s.onSnapshot(c, "ec2:ModifySnapshotAttribute", name, keys)
	if err != nil {
		return err
	}
	sharing, err := change()
	if err != nil {
		return err
	}
	return s.volumes.Share(c.Context(), c.Scope(), x.ID, sharing)
}

// Unshare ends all sharing of a snapshot.
func (s *Service) Unshare(c *caller.Caller, name string) error {
	x, err := s.onSnapshot(c, "ec2:ResetSnapshotAttribute", name)
	if err != nil {
		return err
	}
	return s.volumes.Share(c.Context(), c.Scope(), x.ID, &machine.ShareSnapshot{Reset: true})
}

// inZones is the authorization of an action on each snapshot in each zone.
func (s *Service) inZones(c *caller.Caller, action string, ids []catalog.SnapshotID, zones []string) error {
	for _, id := range ids {
		for _, zone := range zones {
			if _, err := s.snapshot(c, action, id.String(), iam.Keys{"ec2:availabilityzone": {permit.ZoneName(s.region, zone)}}); err != nil {
				return err
			}
		}
	}
	return c.Proceed()
}

// EnableFast is [control.Service.EnableFast] for each snapshot in each zone.
func (s *Service) EnableFast(c *caller.Caller, ids []catalog.SnapshotID, zones []string) ([]*control.Fast, error) {
	if err := s.inZones(c, "ec2:EnableFastSnapshotRestores", ids, zones); err != nil {
		return nil, err
	}
	var enabled []*control.Fast
	for _, id := range ids {
		for _, zone := range zones {
			f, err := s.volumes.EnableFast(c.Context(), c.Scope(), id, zone)
			if err != nil {
				return nil, err
			}
			enabled = append(enabled, f)
		}
	}
	return enabled, nil
}

// DisableFast undoes [Service.EnableFast], and returns what was enabled.
func (s *Service) DisableFast(c *caller.Caller, ids []catalog.SnapshotID, zones []string) ([]*control.Fast, error) {
	if err := s.inZones(c, "ec2:DisableFastSnapshotRestores", ids, zones); err != nil {
		return nil, err
	}
	all, err := s.volumes.Fast(c.Context(), c.Scope())
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(f *control.Fast) bool {
		return !slices.Contains(ids, f.Snapshot) || !slices.Contains(zones, f.Zone)
	})
	for _, f := range all {
		if err := s.volumes.DisableFast(c.Context(), f); err != nil {
			return nil, err
		}
	}
	return all, nil
}
