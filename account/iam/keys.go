package iam

import (
	"context"
	"encoding/binary"

	"github.com/cairn-storage/cairn/store"
)

// Key is an access key. Secret is filled in only by what makes keys.
type Key struct {
	ID      string
	Account string
	Secret  string
	Created store.Time

	// Only [Service.Keys] fills these in.
	User     string // empty: the key is of the account's root
	Inactive bool
	LastUse  KeyUse // zero: none is known
}

// CreateKey gives an account a new access key. The result is the only time that
// the secret is told.
func (s *Service) CreateKey(ctx context.Context, account string) (Key, error) {
	return s.AddKey(ctx, account, NewID("AKIA"), newSecret())
}

// AddKey gives an account an access key with a chosen id (3 to 128 printable ASCII
// bytes but "/", "," and space) and secret (8 to 128 bytes).
// Errors: [store.KindExists], [store.KindNotFound] for the account.
func (s *Service) AddKey(ctx context.Context, account, id, secret string) (Key, error) {
	if err := checkChosenKey(id, secret); err != nil {
		return Key{}, err
	}
	u, err := s.names.ReadName(ctx, store.NameAccount, account)
	if err != nil {
		return Key{}, err
	}
	if u.State != store.NameActive {
		return Key{}, &store.Error{Op: "add access key", Kind: store.KindConflict, Resource: account, Hint: "the account is being removed"}
	}
	n, err := s.names.CreateName(ctx, store.Name{
		Kind: store.NameAccessKey, Name: id, Owner: account, Attrs: s.seal(id, u.ID, secret),
	})
	if err != nil {
		return Key{}, err
	}
	return Key{ID: id, Account: account, Secret: secret, Created: n.Created}, nil
}

// Keys lists the access keys of an account, or of all accounts if account is "".
func (s *Service) Keys(ctx context.Context, account string) ([]Key, error) {
	uses, err := s.storedUses(ctx, account)
	if err != nil {
		return nil, err
	}
	var keys []Key
	err = s.each(ctx, store.NameAccessKey, account, func(n store.Name) error {
		row, err := DecodeKey(n)
		if err != nil {
			return err
		}
		use := s.orNoted(n.Name, uses[ownedKey{n.Owner, n.Name}])
		keys = append(keys, Key{ID: n.Name, Account: n.Owner, Created: n.Created, User: row.User, Inactive: row.Inactive, LastUse: use})
		return nil
	})
	return keys, err
}

// RemoveKey removes an access key.
func (s *Service) RemoveKey(ctx context.Context, id string) error {
	n, err := s.names.ReadName(ctx, store.NameAccessKey, id)
	if err != nil {
		return err
	}
	if err := s.names.DeleteName(ctx, store.NameAccessKey, id, n.Gen); err != nil {
		return err
	}
	s.uses.byKey.Delete(id)
	use, err := s.names.ReadName(ctx, store.NameKeyUse, id)
	if err == nil {
		err = s.names.DeleteName(ctx, store.NameKeyUse, id, use.Gen)
	}
	return ignoring(err, store.KindNotFound, store.KindConflict)
}

// keyFormat is the first byte of an access key's attributes:
// u8 format | u64 number of the account | 12 B nonce | sealed secret.
const keyFormat = 1

const sealedAt = 1 + 8

// seal returns the attributes of an access key.
func (s *Service) seal(id string, accountID uint64, secret string) []byte {
	b := binary.BigEndian.AppendUint64([]byte{keyFormat}, accountID)
	nonce := randomBytes(s.sealed.NonceSize())
	bound := append(b[:sealedAt:sealedAt], id...)
	return s.sealed.Seal(append(b, nonce...), nonce, []byte(secret), bound)
}

// open undoes seal.
func (s *Service) open(key store.Name) (accountID uint64, secret string, err error) {
	b := key.Attrs
	if len(b) > 0 && b[0] != keyFormat {
		return 0, "", &store.Error{Op: "open access key", Kind: store.KindUnknownFormat, Resource: key.Name, Hint: "this key was created by a newer version; upgrade this node"}
	}
	at := sealedAt + s.sealed.NonceSize()
	if len(b) < at {
		return 0, "", corruptKey(key.Name)
	}
	bound := append(b[:sealedAt:sealedAt], key.Name...)
	plain, err := s.sealed.Open(nil, b[sealedAt:at], b[at:], bound)
	if err != nil {
		return 0, "", corruptKey(key.Name)
	}
	return binary.BigEndian.Uint64(b[1:]), string(plain), nil
}

func corruptKey(id string) error {
	return &store.Error{
		Op: "open access key", Kind: store.KindCorrupt, Resource: id,
		Hint: "the secret was encrypted with a different cluster key; configure the same cluster key on every node",
	}
}

func validKeyID(s string) bool {
	if len(s) < 3 || len(s) > 128 {
		return false
	}
	for i := range len(s) {
		if c := s[i]; c <= ' ' || c > '~' || c == '/' || c == ',' {
			return false
		}
	}
	return true
}
