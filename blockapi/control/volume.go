package control

import (
	"context"
	"errors"
	"fmt"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/host"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Volume is a volume with its id.
type Volume struct {
	ID catalog.VolumeID
	machine.Volume
}

// From returns the snapshot that the volume was made of, if it was. It may be gone.
func (v *Volume) From() (id catalog.SnapshotID, ok bool) {
	if v.Copy != nil {
		id = catalog.SnapshotID{Family: v.Copy.Family, Number: v.Copy.Source}
	} else {
		id = catalog.SnapshotID{Family: v.ID.Family, Number: v.Source}
	}
	return id, id.Number != 0
}

// Volume returns a volume, also one in the recycle bin.
func (s *Service) Volume(ctx context.Context, who string, id catalog.VolumeID) (*Volume, error) {
	p, err := s.families.Volumes(ctx, id.Family, id.Branch-1, 1)
	if err != nil {
		return nil, about(id, err)
	}
	if len(p.Volumes) == 0 || p.Volumes[0].Branch != id.Branch || p.Volumes[0].State == machine.VolumeFilling || !owns(who, p.Volumes[0].User) {
		return nil, noVolume(id)
	}
	return &Volume{id, p.Volumes[0]}, nil
}

// Resolve returns the volume that a user calls so, by name or id.
func (s *Service) Resolve(ctx context.Context, who, nameOrID string) (*Volume, error) {
	id, err := s.catalog.Resolve(ctx, nameOrID)
	if err != nil {
		return nil, err
	}
	return s.Volume(ctx, who, id)
}

// Names returns what a user's volumes are called.
func (s *Service) Names(ctx context.Context, who string) (map[catalog.VolumeID]string, error) {
	return s.catalog.Names(ctx, who)
}

// Presences returns the processes that run, and who uses a volume through them.
func (s *Service) Presences(ctx context.Context, who string, id catalog.VolumeID) ([]host.Presence, error) {
	if _, err := s.Volume(ctx, who, id); err != nil {
		return nil, err
	}
	return s.host.Presences(ctx, id)
}

// Disconnect cuts the connections of a volume's clients. They may connect again.
func (s *Service) Disconnect(ctx context.Context, who string, id catalog.VolumeID) error {
	if _, err := s.Volume(ctx, who, id); err != nil {
		return err
	}
	return s.host.Disconnect(ctx, id)
}

// Journal returns the disks that have the newest part of a volume's journal; none
// while nobody writes to it.
func (s *Service) Journal(ctx context.Context, who string, id catalog.VolumeID) ([]uint32, error) {
	if _, err := s.Volume(ctx, who, id); err != nil {
		return nil, err
	}
	t, err := s.families.Volume(ctx, id.Family, id.Branch)
	if err != nil {
		return nil, about(id, err)
	}
	for _, segment := range t.Segments {
		if !segment.Sealed {
			return segment.Holders, nil
		}
	}
	return nil, nil
}

func owns(who, owner string) bool { return who == Operator || who == owner }

func noVolume(id catalog.VolumeID) error {
	return &store.Error{Op: "find volume", Kind: store.KindNotFound, Reason: machine.ReasonVolume, Resource: id.String()}
}

// afterwards words the failure to read what an operation has just changed: that it
// was changed is no longer to be denied.
func afterwards(err error) error {
	if !store.Is(err, store.KindUnavailable) {
		return err
	}
	return &store.Error{Op: "read the result of the change", Kind: store.KindTimeout, Err: err}
}

// about makes an error of a family's rows name the volume or snapshot as users do.
// What is in a namespace that the engine does not have does not exist.
func about(id fmt.Stringer, err error) error {
	var e *store.Error
	if !errors.As(err, &e) {
		return err
	}
	named := *e
	named.Resource = id.String()
	if e.Kind == store.KindNotFound && !ofRows[e.Reason] {
		named.Reason = machine.ReasonVolume
		if _, ok := id.(catalog.SnapshotID); ok {
			named.Reason = machine.ReasonSnapshot
		}
	}
	return &named
}

// ofRows are the things that a family itself says it does not have.
var ofRows = map[string]bool{
	machine.ReasonVolume: true, machine.ReasonSnapshot: true, machine.ReasonAttachment: true, machine.ReasonLock: true,
}
