package volumeops

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/permit"
	"github.com/cairn-storage/cairn/store"
)

const actionSnapshot = "ec2:CreateSnapshot"

// newSnapshot authorizes a volume, and the snapshot that is to be taken of it.
func (s *Service) newSnapshot(c *caller.Caller, action string, v *control.Volume, tags []machine.Tag) error {
	source := permit.Volume(s.region, v)
	if err := authorize(c, action, source); err != nil {
		return err
	}
	keys := iam.Keys{"ec2:parentvolume": {source.ARN}, "ec2:encrypted": {strconv.FormatBool(v.Encryption.On())}}
	return creation(c, action, permit.NewSnapshot(s.region, v.User, v.Size).With(keys), tags)
}

// TakeSnapshot takes a snapshot, with a name unless that is empty. It waits so long for it to complete.
func (s *Service) TakeSnapshot(c *caller.Caller, volume, name string, a machine.SnapshotAttributes, wait time.Duration) (*control.Snapshot, error) {
	c.Performs(actionSnapshot)
	v, err := s.volume(c, actionSnapshot, volume)
	if err != nil {
		return nil, err
	}
	tags := a.Tags
	if name != "" {
		tags = append(slices.Clip(tags), machine.Tag{Key: catalog.NameTag, Value: name})
	}
	if err := s.newSnapshot(c, actionSnapshot, v, tags); err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	var x *control.Snapshot
	if name == "" {
		x, err = s.volumes.TakeSnapshot(c.Context(), c.Scope(), v.ID, "", a)
	} else {
		x, err = s.volumes.TakeNamedSnapshot(c.Context(), c.Scope(), v.ID, name, a)
	}
	if err != nil || wait == 0 {
		return x, err
	}
	ctx, cancel := context.WithTimeout(c.Context(), wait)
	defer cancel()
	return s.volumes.Complete(ctx, c.Scope(), x), nil
}

// maxTogether is how many volumes there are snapshots of at once, as with EC2.
const maxTogether = 128

// Together asks for snapshots of one instant of the volumes that are attached to a host.
type Together struct {
	machine.SnapshotAttributes
	Host     string
	Skip     func(*control.Volume, *machine.Attachment) bool
	CopyTags bool // of each volume
}

// TakeSnapshots is [control.Service.TakeSnapshots].
func (s *Service) TakeSnapshots(c *caller.Caller, x *Together) ([]*control.Snapshot, error) {
	const action = "ec2:CreateSnapshots"
	if err := authorize(c, action, permit.Instance(s.region, c.Scope(), x.Host)); err != nil {
		return nil, err
	}
	var ids []catalog.VolumeID
	var attributes []machine.SnapshotAttributes
	for v, err := range s.volumes.Volumes(c.Context(), c.Scope(), machine.VolumeActive, catalog.VolumeID{}) {
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(v.Attachments, func(a machine.Attachment) bool { return a.Host == x.Host })
		if i < 0 || x.Skip(v, &v.Attachments[i]) {
			continue
		}
		if err := s.newSnapshot(c, action, v, x.Tags); err != nil {
			return nil, err
		}
		a := x.SnapshotAttributes
		if x.CopyTags {
			a.Tags = merged(v.Tags, x.Tags)
		}
		ids = append(ids, v.ID)
		attributes = append(attributes, a)
	}
	switch {
	case len(ids) > maxTogether:
		return nil, store.Errorf(store.KindInvalid, "take snapshots", "at most %d volumes can have them at once; exclude some", maxTogether)
	case len(ids) == 0:
		return nil, store.Errorf(store.KindInvalid, "take snapshots", "no volume is attached to the instance '%s', or all are excluded", x.Host)
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	return s.volumes.TakeSnapshots(c.Context(), c.Scope(), ids, attributes)
}

// merged returns tags of which more replace those with the same key.
func merged(tags, more []machine.Tag) []machine.Tag {
	all := slices.Clone(more)
	for _, t := range tags {
		if !slices.ContainsFunc(more, func(m machine.Tag) bool { return m.Key == t.Key }) {
			all = append(all, t)
		}
	}
	return all
}

// CopySnapshot needs a snapshot, and the copy that is to be made of it.
func (s *Service) CopySnapshot(c *caller.Caller, name string, want control.Encrypt, a machine.SnapshotAttributes) (*control.Snapshot, error) {
	const action = "ec2:CopySnapshot"
	source, err := s.snapshot(c, action, name)
	if err != nil {
		return nil, err
	}
	plan, err := s.volumes.Plan(c.Context(), c.Scope(), &control.CreateVolume{Snapshot: source.ID, Encrypt: want}) // encrypted alike
	if err != nil {
		return nil, err
	}
	keys := iam.Keys{"ec2:parentsnapshot": {permit.SnapshotARN(s.region, source.ID.String())}, "ec2:encrypted": {strconv.FormatBool(plan.Encrypted)}}
	if err := creation(c, action, permit.NewSnapshot(s.region, plan.User, source.Size).With(keys), a.Tags); err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	return s.volumes.CopySnapshot(c.Context(), c.Scope(), source.ID, "", want, a)
}

// DeleteSnapshot is [control.Service.DeleteSnapshot].
func (s *Service) DeleteSnapshot(c *caller.Caller, name string, keepDays uint32) error {
	x, err := s.onSnapshot(c, "ec2:DeleteSnapshot", name)
	if err != nil {
		return err
	}
	return s.volumes.DeleteSnapshot(c.Context(), c.Scope(), x.ID, keepDays)
}

// RestoreSnapshot takes a snapshot out of the recycle bin, and returns it.
func (s *Service) RestoreSnapshot(c *caller.Caller, name string) (*control.Snapshot, error) {
	x, err := s.onSnapshot(c, "ec2:RestoreSnapshotFromRecycleBin", name)
	if err != nil {
		return nil, err
	}
	if err := s.volumes.RestoreSnapshot(c.Context(), c.Scope(), x.ID); err != nil {
		return nil, err
	}
	return s.volumes.Snapshot(c.Context(), c.Scope(), x.ID)
}
