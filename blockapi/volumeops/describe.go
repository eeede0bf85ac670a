package volumeops

import (
	"iter"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/host"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/permit"
)

// The actions of the plain lists.
const (
	DescribeVolumes   = "ec2:DescribeVolumes"
	DescribeSnapshots = "ec2:DescribeSnapshots"
)

// Listing reads what one of EC2's Describe, List and Get actions shows.
type Listing struct {
	s      *Service
	c      *caller.Caller
	action string
}

// Describe authorizes an action that has no resource. Its listing has the accounts in which that is allowed.
func (s *Service) Describe(c *caller.Caller, action string) (*Listing, error) {
	c = c.Reader()
	if err := s.onAccount(c, action); err != nil {
		return nil, err
	}
	return &Listing{s, c, action}, nil
}

// Shows reports whether the caller has an action that describes, in the account of a canonical id.
func (s *Service) Shows(c *caller.Caller, action, owner string) bool {
	return authorize(c.Viewer(), action, permit.Account(s.region, owner)) == nil
}

// admit decides the action again for another account, because policies can test aws:ResourceAccount.
// What a caller finds beyond its reach is shared with it.
func (l *Listing) admit(owner string) error {
	if !l.c.Foreign(owner) || !l.c.Reaches(owner) {
		return nil
	}
	return authorize(l.c, l.action, permit.Account(l.s.region, owner))
}

// Volume returns a volume, also one in the recycle bin.
func (l *Listing) Volume(name string) (*control.Volume, error) {
	v, err := l.s.volumes.Resolve(l.c.Context(), l.c.Scope(), name)
	if err != nil {
		return nil, err
	}
	return v, l.admit(v.User)
}

// Snapshot returns a snapshot, also one in the recycle bin.
func (l *Listing) Snapshot(id catalog.SnapshotID) (*control.Snapshot, error) {
	x, err := l.s.volumes.Snapshot(l.c.Context(), l.c.Scope(), id)
	if err != nil {
		return nil, err
	}
	return x, l.admit(x.Owner)
}

// Volumes is [control.Service.Volumes].
func (l *Listing) Volumes(state machine.VolumeState, after catalog.VolumeID) iter.Seq2[*control.Volume, error] {
	all := l.s.volumes.Volumes(l.c.Context(), l.c.Scope(), state, after)
	return Select(all, func(v *control.Volume) bool { return l.admit(v.User) == nil })
}

// Snapshots is [control.Service.Snapshots].
func (l *Listing) Snapshots(shared bool, after catalog.SnapshotID) iter.Seq2[*control.Snapshot, error] {
	all := l.s.volumes.Snapshots(l.c.Context(), l.c.Scope(), shared, after)
	return Select(all, func(x *control.Snapshot) bool { return l.admit(x.Owner) == nil })
}

// Select leaves out what keep does not want.
func Select[T any](from iter.Seq2[T, error], keep func(T) bool) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for x, err := range from {
			if (err != nil || keep(x)) && !yield(x, err) {
				return
			}
		}
	}
}

// Journal is [control.Service.Journal], of a volume of the listing.
func (l *Listing) Journal(v *control.Volume) ([]uint32, error) {
	return l.s.volumes.Journal(l.c.Context(), l.c.Scope(), v.ID)
}

// Presences is [control.Service.Presences], of a volume of the listing.
func (l *Listing) Presences(v *control.Volume) ([]host.Presence, error) {
	return l.s.volumes.Presences(l.c.Context(), l.c.Scope(), v.ID)
}

// Blank is [control.Service.Blank], of a volume of the listing.
func (l *Listing) Blank(v *control.Volume, host string) (bool, error) {
	return l.s.volumes.Blank(l.c.Context(), l.c.Scope(), v.ID, host)
}

// Fast is [control.Service.Fast].
func (l *Listing) Fast() ([]*control.Fast, error) {
	return l.s.volumes.Fast(l.c.Context(), l.c.Scope())
}

// Names returns the names of the volumes that the caller may read, for a response that has their ids.
func (s *Service) Names(c *caller.Caller) (map[catalog.VolumeID]string, error) {
	return s.volumes.Names(c.Context(), c.Reader().Scope())
}

// VolumeAttribute returns a volume for its attributes.
func (s *Service) VolumeAttribute(c *caller.Caller, name string) (*control.Volume, error) {
	return s.onVolume(c, "ec2:DescribeVolumeAttribute", name)
}

// SnapshotAttribute returns a snapshot for whom it is shared with.
func (s *Service) SnapshotAttribute(c *caller.Caller, name string) (*control.Snapshot, error) {
	return s.onSnapshot(c, "ec2:DescribeSnapshotAttribute", name)
}
