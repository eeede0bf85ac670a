package iam

import (
	"context"

	"github.com/cairn-storage/cairn/store"
)

// KeyHolder returns the user or root that has an access key, active or not. A key whose user is
// gone counts as the root's. Error: [store.KindNotFound].
func (s *Service) KeyHolder(ctx context.Context, id string) (*Identity, error) {
	n, err := s.names.ReadName(ctx, store.NameAccessKey, id)
	if err != nil {
		return nil, err
	}
	row, err := DecodeKey(n)
	if err != nil {
		return nil, err
	}
	account, err := s.names.Lookup(ctx, store.NameAccount, n.Owner)
	if err != nil {
		return nil, err
	}
	holder, err := s.identity(ctx, Reference{Account: account.Name, CanonicalID: account.Owner, User: row.User, ID: row.UserID})
	if store.Is(err, store.KindNotFound) {
		return &Identity{CanonicalID: account.Owner, DisplayName: account.Name}, nil
	}
	return holder, err
}
