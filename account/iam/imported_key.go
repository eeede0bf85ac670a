package iam

import (
	"crypto/subtle"
	"fmt"

	"github.com/cairn-storage/cairn/store"
)

// UserKeyAttrs returns the attributes of a user's access key with a chosen id and secret. row has
// its limits. Error: [store.KindInvalid], under the rules of [Service.AddKey].
func (s *Service) UserKeyAttrs(account store.Name, user *Entity, id, secret string, row KeyRow) ([]byte, error) {
	if err := checkChosenKey(id, secret); err != nil {
		return nil, err
	}
	row.User, row.UserID = user.Name, user.ID
	if _, err := row.limit(id); err != nil {
		return nil, store.Errorf(store.KindInvalid, "add access key", "%w", err)
	}
	row.Sealed = s.seal(boundKey(id, user.ID), account.ID, secret)
	return Encode(row), nil
}

// HasSecret reports whether the row of an access key has the given secret.
func (s *Service) HasSecret(id string, row KeyRow, secret string) bool {
	_, stored, err := s.open(store.Name{Name: boundKey(id, row.UserID), Attrs: row.Sealed})
	return err == nil && subtle.ConstantTimeCompare([]byte(stored), []byte(secret)) == 1
}

func checkChosenKey(id, secret string) error {
	if validKeyID(id) && len(secret) >= 8 && len(secret) <= 128 {
		return nil
	}
	return &store.Error{
		Op: "add access key", Kind: store.KindInvalid, Resource: fmt.Sprintf("%.40q", id),
		Hint: `an id has 3 to 128 printable bytes without "/", "," and space; a secret 8 to 128 bytes`,
	}
}

// limit returns the policies that limit a key; nil if it has all of its user's permissions.
func (k *KeyRow) limit(id string) ([]Source, error) {
	if k.Policy == "" {
		return nil, nil
	}
	s, err := compile("access key "+id, k.Policy)
	if err != nil {
		return nil, err
	}
	return []Source{*s}, nil
}
