package control

import (
	"context"
	"iter"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/store"
)

// Sharing is whether a user's snapshots may be public. Numbers are stored.
type Sharing uint8

// The answers.
const (
	SharingAllowed Sharing = 0
	SharingNoNew   Sharing = 1 // what is public already stays so
	SharingBlocked Sharing = 2 // what is public is private meanwhile
)

// sharingFormat is the first byte of the note; the number follows.
const sharingFormat = 1

func sharingNote(user string) string { return "sharing/" + user }

// PublicSharing returns whether a user's snapshots may be public.
func (s *Service) PublicSharing(ctx context.Context, user string) (Sharing, error) {
	n, err := s.catalog.Note(ctx, sharingNote(user))
	switch {
	case err != nil || n.Value == nil:
		return SharingAllowed, err
	case n.Value[0] != sharingFormat:
		return SharingBlocked, &store.Error{Op: "read sharing", Kind: store.KindUnknownFormat, Resource: n.Name, Hint: "it was written by a newer version; upgrade this node"}
	case len(n.Value) != 2 || Sharing(n.Value[1]) > SharingBlocked:
		return SharingBlocked, &store.Error{Op: "read sharing", Kind: store.KindCorrupt, Resource: n.Name}
	}
	return Sharing(n.Value[1]), nil
}

// SetPublicSharing says whether a user's snapshots may be public.
func (s *Service) SetPublicSharing(ctx context.Context, user string, x Sharing) error {
	return s.catalog.ChangeNote(ctx, user, sharingNote(user), func([]byte) ([]byte, error) {
		return []byte{sharingFormat, byte(x)}, nil
	})
}

// SharedSnapshots lists the snapshots of a user's that other accounts can use now: those in
// Users, or all if Public, which is false while the owner blocks that. An error ends the list.
func (s *Service) SharedSnapshots(ctx context.Context, who string) iter.Seq2[*Snapshot, error] {
	return func(yield func(*Snapshot, error) bool) {
		for snap, err := range s.Snapshots(ctx, who, false, catalog.SnapshotID{}) {
			if err == nil && snap.Public {
				var sharing Sharing
				sharing, err = s.PublicSharing(ctx, snap.Owner)
				snap.Public = sharing != SharingBlocked
			}
			if err != nil {
				yield(nil, err)
				return
			}
			if (snap.Public || len(snap.Users) > 0) && !yield(snap, nil) {
				return
			}
		}
	}
}
