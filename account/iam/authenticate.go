package iam

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/store"
)

// KeyRow is the attributes of a store.NameAccessKey, whose owner is the account's name.
// Rows of format 1 are a root's active key, and have only what Sealed has.
type KeyRow struct {
	User     string    `json:",omitempty"` // its name; empty: the key is of the account's root
	UserID   string    `json:",omitempty"`
	Inactive bool      `json:",omitempty"`
	Created  time.Time `json:",omitzero"` // zero: the row's
	Sealed   []byte    // the secret, bound to the key's id, the account and UserID
	// Switches counts the changes of Inactive; see [Service.SwitchKey].
	Switches uint64 `json:",omitempty"`

	// Only imported keys have these. Policy must allow a request in addition to the user's policies.
	Expires time.Time `json:",omitzero"`
	Policy  string    `json:",omitempty"`
}

// DecodeKey reads the row of an access key; [Encode] writes it.
func DecodeKey(n store.Name) (k KeyRow, err error) {
	if len(n.Attrs) > 0 && n.Attrs[0] == keyFormat {
		return KeyRow{Sealed: n.Attrs}, nil
	}
	err = Decode(n, &k)
	return k, err
}

// NewKey returns a new access key of a user (nil: of the account's root), and its row, which is
// not stored yet.
func (s *Service) NewKey(account store.Name, user *Entity) (Key, store.Name) {
	key, row := Key{ID: NewID("AKIA"), Account: account.Name, Secret: newSecret()}, KeyRow{}
	if user != nil {
		row.User, row.UserID = user.Name, user.ID
	}
	row.Sealed = s.seal(boundKey(key.ID, row.UserID), account.ID, key.Secret)
	return key, store.Name{Kind: store.NameAccessKey, Name: key.ID, Owner: account.Name, Attrs: Encode(row)}
}

// boundKey keeps a user's secret from opening as that of the root, or of another.
func boundKey(id, userID string) string {
	if userID == "" {
		return id
	}
	return id + "/" + userID
}

// openKey is an access key, ready for use.
type openKey struct {
	KeyRow
	account string
	number  uint64 // of the account's row
	secret  string
	limits  []Source
	epoch   KeyEpoch
}

func (s *Service) prepareKey(n store.Name) (*openKey, error) {
	row, err := DecodeKey(n)
	if err != nil {
		return nil, err
	}
	k := &openKey{KeyRow: row, account: n.Owner, epoch: KeyEpoch{n.ID, row.Switches}}
	if k.limits, err = row.limit(n.Name); err != nil {
		return nil, err
	}
	k.number, k.secret, err = s.open(store.Name{Name: boundKey(n.Name, row.UserID), Attrs: row.Sealed})
	return k, err
}

func (s *Service) activeKey(ctx context.Context, id string) (*openKey, error) {
	if !validKeyID(id) {
		return nil, noSuchKey(id)
	}
	k, err := s.keys.lookup(ctx, s.names, id)
	if err == nil && (k.Inactive || !k.Expires.IsZero() && !clustertime.Now().Before(k.Expires)) {
		return nil, noSuchKey(id)
	}
	return k, err
}

// Authenticate returns whose a long-term access key is, by this node's copy of the registry.
// Errors: [store.KindNotFound] if there is no such key, it is inactive, or its account or user
// is gone; [store.KindCorrupt] if its secret cannot be opened with the cluster's key.
func (s *Service) Authenticate(ctx context.Context, accessKey string) (*Identity, error) {
	k, err := s.activeKey(ctx, accessKey)
	if err != nil {
		return nil, err
	}
	account, err := s.names.Lookup(ctx, store.NameAccount, k.account)
	if err != nil {
		return nil, err
	}
	if account.ID != k.number || account.State != store.NameActive {
		return nil, noSuchKey(accessKey)
	}
	who, err := s.identity(ctx, Reference{Account: account.Name, CanonicalID: account.Owner, Key: accessKey, User: k.User, ID: k.UserID, limits: k.limits})
	if err != nil {
		if now, kerr := s.activeKey(ctx, accessKey); kerr == nil && now.User != k.User { // renamed since the key was read
			return s.Authenticate(ctx, accessKey)
		}
		return nil, err
	}
	who.Secret = k.secret
	return who, nil
}

func noSuchKey(id string) error {
	return &store.Error{Op: "authenticate", Kind: store.KindNotFound, Reason: "access-key", Resource: id, Hint: "list the keys of an account with: cairn iam key list"}
}
