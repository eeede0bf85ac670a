package control

import (
	"context"
	"strconv"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// apart reports whether what a user wants to be made of something cannot share its data:
// because that is not encrypted, because it is another user's, whose key then must not
// open it, or because the user says so. It refuses a caller who may not decrypt the source.
func (s *Service) apart(ctx context.Context, family store.NS, user, owner string, src *machine.Encryption, want Encrypt) (bool, error) {
	if src.On() {
		return want.NewDataKey || want.Key != "" && user != owner, crypt.Permit(ctx, s.keys, family, src)
	}
	always, err := s.EncryptByDefault(ctx, user)
	return want.On || always.On, err
}

// holder makes a snapshot of what is to be copied, that stays until it is.
type holder func(token string, a machine.SnapshotAttributes) (catalog.SnapshotID, error)

func (s *Service) holdSnapshot(ctx context.Context, id catalog.SnapshotID) holder {
	return func(token string, a machine.SnapshotAttributes) (catalog.SnapshotID, error) {
		n, err := s.families.CopySnapshot(ctx, id.Family, &machine.CopySnapshot{Token: token, Source: id.Number, SnapshotAttributes: a})
		return catalog.SnapshotID{Family: id.Family, Number: n}, about(id, err)
	}
}

func (s *Service) holdVolume(ctx context.Context, id catalog.VolumeID) holder {
	return func(token string, a machine.SnapshotAttributes) (catalog.SnapshotID, error) {
		n, err := s.host.Snapshot(ctx, id, &machine.CreateSnapshot{Token: token, Branch: id.Branch, SnapshotAttributes: a})
		return catalog.SnapshotID{Family: id.Family, Number: n}, about(id, err)
	}
}

const (
	// heldTag is on snapshots that a holder made. It has the number of the family that
	// they are copied to. They are the operator's.
	heldTag = "cairn:copied-to"
	// heldFor is how long one is left alone: the copy is being started.
	heldFor = time.Hour
)

// startCopy makes a new family of a user's, with a data key of its own, into which is to
// be copied what hold keeps. x says what it becomes.
func (s *Service) startCopy(ctx context.Context, user string, want Encrypt, hold holder, x *machine.StartCopy) (catalog.VolumeID, machine.SnapshotID, error) {
	var made machine.Created
	ns, err := s.inNewFamily(ctx, user, x.Token, func(ns store.NS) error {
		number := strconv.FormatUint(ns.ID(), 10)
		id, err := hold("copy/"+number, machine.SnapshotAttributes{
			Description: "kept while it is copied", Tags: []machine.Tag{{Key: heldTag, Value: number}},
		})
		if err != nil {
			return err
		}
		held, err := s.Snapshot(ctx, Operator, id)
		if err != nil {
			return err
		}
		if held = s.Complete(ctx, Operator, held); held.State != machine.SnapshotCompleted {
			return &store.Error{Op: "copy", Kind: store.KindUnavailable, Resource: id.String(), Hint: "the volume's latest writes have not been flushed from its journal yet; try again"}
		}
		x.Family, x.Held, x.Size, x.Pages = id.Family, id.Number, held.Size, held.Mapped
		if x.Volume.Size == 0 {
			x.Volume.Size = held.Size
		}
		if x.Volume.Encryption, err = s.encryption(ctx, ns, user, nil, want); err != nil {
			return err
		}
		made, err = s.families.StartCopy(ctx, ns, x)
		return err
	})
	return catalog.VolumeID{Family: ns, Branch: made.Branch}, made.Snapshot, err
}

// letGo deletes the snapshot that was held for a copy into a family. Tidy does so if this
// fails.
func (s *Service) letGo(ctx context.Context, to store.NS, x *machine.Copy) {
	if x == nil || x.Held == 0 || x.Family == to {
		return
	}
	err := s.families.DeleteSnapshot(ctx, x.Family, &machine.DeleteSnapshot{Snapshot: x.Held})
	if err != nil && !store.Is(err, store.KindNotFound) {
		s.log.Info("what was copied is let go later", "family", x.Family.ID(), "err", err)
	}
	s.host.Tidy(x.Family)
}

// tidyHeld lets a held snapshot go if nothing is copied from it.
func (s *Service) tidyHeld(ctx context.Context, held *Snapshot) error {
	id, err := strconv.ParseUint(valueOf(held.Tags, heldTag), 10, 62)
	if err != nil {
		return nil // somebody changed the tag
	}
	needed := false
	err = s.eachVolume(ctx, store.MakeNS(store.KindBlock, id), 0, func(v *Volume) error {
		needed = needed || copied(&v.Volume) && v.Copy.Family == held.ID.Family && v.Copy.Held == held.ID.Number
		return nil
	})
	if needed || err != nil && !store.Is(err, store.KindNotFound) { // the family may be gone
		return err
	}
	defer s.host.Tidy(held.ID.Family)
	return s.families.DeleteSnapshot(ctx, held.ID.Family, &machine.DeleteSnapshot{Snapshot: held.ID.Number})
}

// copied reports whether something is being copied into a branch.
func copied(v *machine.Volume) bool {
	return (v.State == machine.VolumeFilling || v.State == machine.VolumeCreating) && v.Copy != nil && v.Copy.Failed == ""
}
