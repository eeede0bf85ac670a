package volumeops

import (
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/permit"
	"github.com/cairn-storage/cairn/store"
)

// Create makes a volume: an empty one, or a copy of the snapshot or the volume from.
func (s *Service) Create(c *caller.Caller, from string, x *control.CreateVolume) (*control.Volume, error) {
	c = c.Reader() // of the source
	action := "ec2:CreateVolume"
	ofSnapshot := strings.HasPrefix(from, "snap-") || strings.Contains(from, "@")
	if from != "" && !ofSnapshot {
		action = "ec2:CopyVolumes"
	}
	c.Performs(action)
	keys := iam.Keys{}
	switch {
	case ofSnapshot:
		source, err := s.snapshot(c, action, from)
		if err != nil {
			return nil, err
		}
		x.Snapshot = source.ID
		keys.Set("ec2:parentsnapshot", permit.SnapshotARN(s.region, source.ID.String()))
	case from != "":
		source, err := s.volume(c, action, from)
		if err != nil {
			return nil, err
		}
		x.Volume = source.ID
		keys.Set("ec2:parentvolume", permit.VolumeARN(s.region, source.User, source.ID.String()))
	}
	plan, err := s.volumes.Plan(c.Context(), c.Scope(), x)
	if err != nil {
		return nil, err
	}
	if err := s.newVolume(c, action, plan, keys); err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	return s.volumes.Create(c.Context(), c.Scope(), x)
}

// Zone returns the zone that has a name in the cluster or in EC2.
func (s *Service) Zone(name string) (string, error) {
	for _, zone := range s.zones() {
		if name == zone || name == permit.ZoneName(s.region, zone) {
			return zone, nil
		}
	}
	return "", store.Errorf(store.KindInvalid, "find zone", "there is no zone %.40q; use one of %s", name, strings.Join(s.zones(), ", "))
}

// newVolume authorizes a volume as it will be. One that has no zone belongs to all, so it must
// also be allowed in each.
func (s *Service) newVolume(c *caller.Caller, action string, plan *control.Plan, keys iam.Keys) error {
	err := creation(c, action, permit.NewVolume(s.region, plan).With(keys), plan.Tags)
	if err != nil || plan.Zone != "" {
		return err
	}
	for _, zone := range s.zones() {
		inZone := *plan
		inZone.Zone = zone
		if err := creation(c, action, permit.NewVolume(s.region, &inZone).With(keys), plan.Tags); err != nil {
			return fmt.Errorf("a volume without a zone must be allowed in zone %s too; choose one with --zone: %w", zone, err)
		}
	}
	return nil
}

// AuthorizeRestore refuses a copy from a backup unless the caller may both read and copy its sources
// where they are. The sources are a volume or a snapshot, as it was and as it is now.
func (s *Service) AuthorizeRestore(c *caller.Caller, sources []permit.Resource, copied *control.Plan) error {
	action, read, parent := "ec2:CopyVolumes", "ec2:ClientRead", "ec2:parentvolume"
	if strings.Contains(sources[0].ARN, ":snapshot/") {
		action, read, parent = "ec2:CreateVolume", "ebs:GetSnapshotBlock", "ec2:parentsnapshot"
	}
	c.Performs(action)
	for _, source := range sources {
		for _, needed := range []string{read, action} {
			if err := authorize(c, needed, source); err != nil {
				return err
			}
		}
	}
	return s.newVolume(c, action, copied, iam.Keys{}.Set(parent, sources[0].ARN))
}

// Modify needs the volume as it is and as it will be. Otherwise a caller who may only make small
// volumes could make a large one in two steps. The volume that it returns has the modification.
func (s *Service) Modify(c *caller.Caller, name string, x *machine.Modify) (*control.Volume, error) {
	const action = "ec2:ModifyVolume"
	c.Performs(action)
	v, err := s.volume(c, action, name)
	if err != nil {
		return nil, err
	}
	v.Spec = x.Of(v.Spec)
	if err := authorize(c, action, permit.Volume(s.region, v)); err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	m, err := s.volumes.Modify(c.Context(), c.Scope(), v.ID, x)
	if err != nil {
		return nil, err
	}
	v.Modification = *m
	return v, nil
}
