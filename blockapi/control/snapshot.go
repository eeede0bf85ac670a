package control

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// TakeSnapshot takes a snapshot of a volume's present state. It may be pending for
// a moment: until what it holds is in its place. With a token, the same user gets
// the same snapshot again.
func (s *Service) TakeSnapshot(ctx context.Context, who string, id catalog.VolumeID, token string, a machine.SnapshotAttributes) (*Snapshot, error) {
	v, err := s.Volume(ctx, who, id)
	if err != nil {
		return nil, err
	}
	a.Owner = v.User
	n, err := s.host.Snapshot(ctx, id, &machine.CreateSnapshot{Token: userToken(a.Owner, token), Branch: id.Branch, SnapshotAttributes: a})
	if err != nil {
		return nil, about(id, err)
	}
	snap, err := s.Snapshot(ctx, who, catalog.SnapshotID{Family: id.Family, Number: n})
	return snap, afterwards(err)
}

// completion is how often [Service.Complete] looks.
const completion = 20 * time.Millisecond

// Complete waits until a snapshot that was taken can be used, which takes as long as
// the volume's last writes take to be flushed, and returns it. When ctx ends, it
// returns the snapshot as it is.
func (s *Service) Complete(ctx context.Context, who string, x *Snapshot) *Snapshot {
	tick := time.NewTicker(completion)
	defer tick.Stop()
	for x.State == machine.SnapshotPending {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return x
		}
		if now, err := s.Snapshot(ctx, who, x.ID); err == nil {
			x = now
		}
	}
	return x
}

// CopySnapshot makes a snapshot of the same moment that is a user's own. It shares the
// data, and another key may wrap the data key. If the source is not encrypted and the copy
// is to be, or if it is another user's and the copy is to have a key of one's own, all data
// is copied under a new data key, and the snapshot is pending until that is done.
func (s *Service) CopySnapshot(ctx context.Context, who string, id catalog.SnapshotID, token string, want Encrypt, a machine.SnapshotAttributes) (*Snapshot, error) {
	if who != Operator {
		a.Owner = who
	}
	if err := s.checkKey(ctx, a.Owner, want); err != nil {
		return nil, err
	}
	src, err := s.Snapshot(ctx, who, id)
	if err != nil {
		return nil, err
	}
	if apart, err := s.apart(ctx, id.Family, a.Owner, src.Owner, &src.Encryption, want); err != nil {
		return nil, err
	} else if apart {
		return s.copyApart(ctx, who, src, token, want, a)
	}
	if err := s.admit(ctx, id.Family, src.Owner, a.Owner); err != nil {
		return nil, err
	}
	e, err := s.encryption(ctx, id.Family, a.Owner, &src.Encryption, want)
	if err != nil {
		return nil, err
	}
	n, err := s.families.CopySnapshot(ctx, id.Family, &machine.CopySnapshot{Token: userToken(a.Owner, token), Source: id.Number, Encryption: e, SnapshotAttributes: a})
	if err != nil {
		return nil, about(id, err)
	}
	snap, err := s.Snapshot(ctx, who, catalog.SnapshotID{Family: id.Family, Number: n})
	return snap, afterwards(err)
}

func (s *Service) copyApart(ctx context.Context, who string, src *Snapshot, token string, want Encrypt, a machine.SnapshotAttributes) (*Snapshot, error) {
	x := &machine.StartCopy{Token: userToken(a.Owner, token), IsSnapshot: true, Snapshot: a}
	x.Source = src.ID.Number
	to, n, err := s.startCopy(ctx, a.Owner, want, s.holdSnapshot(ctx, src.ID), x)
	if err != nil {
		return nil, err
	}
	snap, err := s.Snapshot(ctx, who, catalog.SnapshotID{Family: to.Family, Number: n})
	s.copies.add(to)
	return snap, afterwards(err)
}

// Share changes who may use a snapshot. Who gets the right is a canonical id that
// the caller has checked.
func (s *Service) Share(ctx context.Context, who string, id catalog.SnapshotID, x *machine.ShareSnapshot) error {
	snap, err := s.own(ctx, who, id)
	if err != nil {
		return err
	}
	guests := x.Add
	if x.Public != nil && *x.Public {
		if sharing, err := s.PublicSharing(ctx, snap.Owner); err != nil {
			return err
		} else if sharing != SharingAllowed {
			return &store.Error{Op: "share snapshot", Kind: store.KindDenied, Reason: machine.ReasonShared, Resource: id.String(), Hint: "public access to the owner's snapshots is blocked"}
		}
		guests = append(guests[:len(guests):len(guests)], catalog.Everyone)
	}
	for _, user := range guests {
		if err := s.admit(ctx, id.Family, snap.Owner, user); err != nil {
			return err
		}
	}
	x.Snapshot = id.Number
	return about(id, s.families.ShareSnapshot(ctx, id.Family, x))
}

// Lock locks a snapshot against deletion, or changes its lock.
func (s *Service) Lock(ctx context.Context, who string, id catalog.SnapshotID, x *machine.LockSnapshot) (*Snapshot, error) {
	if _, err := s.own(ctx, who, id); err != nil {
		return nil, err
	}
	x.Snapshot = id.Number
	row, err := s.families.LockSnapshot(ctx, id.Family, x)
	return &Snapshot{id, *row}, about(id, err)
}

// Unlock ends a lock that may be ended.
func (s *Service) Unlock(ctx context.Context, who string, id catalog.SnapshotID) error {
	if _, err := s.own(ctx, who, id); err != nil {
		return err
	}
	return about(id, s.families.UnlockSnapshot(ctx, id.Family, id.Number))
}

// TagVolume sets and removes tags of a volume.
func (s *Service) TagVolume(ctx context.Context, who string, id catalog.VolumeID, set []machine.Tag, remove []string) error {
	if _, err := s.Volume(ctx, who, id); err != nil {
		return err
	}
	return about(id, s.families.Retag(ctx, id.Family, &machine.Retag{Branch: id.Branch, Set: set, Remove: remove}))
}

// TagSnapshot sets and removes tags of a snapshot.
func (s *Service) TagSnapshot(ctx context.Context, who string, id catalog.SnapshotID, set []machine.Tag, remove []string) error {
	if _, err := s.own(ctx, who, id); err != nil {
		return err
	}
	return about(id, s.families.Retag(ctx, id.Family, &machine.Retag{Snapshot: id.Number, Set: set, Remove: remove}))
}
