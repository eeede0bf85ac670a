package kms

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"slices"
	"sync"
	"time"
	"uuid"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/namescan"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

// pageSize is how many names are listed at a time.
const pageSize = 500

// Service manages and uses keys. Make one with [New].
type Service struct {
	// Generation must be set before the service is used, if the registry can lose entries.
	Generation Generation
	// MayDestroy must be set likewise. It fails while a recovery could bring back data under a key that
	// has been replaced by another. Keys that are due for deletion then keep their material.
	MayDestroy func(context.Context) error
	// Live may be set likewise, if the registry is that of a backup. A use must then also be allowed by
	// the key as it is there, if it still exists.
	Live *Service

	names   store.Names
	root    rootkey.Ring
	cluster *xgcm.Key // seals the material of keys that have no envelope key
	now     func() time.Time

	// entries has the *entry of each key that was used, as the node's copy last had it.
	entries sync.Map
}

// New returns a service over a cluster's names. Behind the given root keys comes that of the
// cluster's key. Every node of the cluster must be given the same.
func New(names store.Names, clusterKey [32]byte, root ...rootkey.Key) *Service {
	own, err := hkdf.Key(sha256.New, clusterKey[:], nil, "cairn kms material v1", xgcm.KeySize)
	if err != nil {
		panic("kms: " + err.Error()) // only for a key that is too long
	}
	return &Service{
		names: names, root: append(slices.Clone(root), rootkey.OfCluster(clusterKey)),
		cluster: xgcm.New([xgcm.KeySize]byte(own)), now: clustertime.Now,
	}
}

// Key is what can be told of a key. What it refers to must not be changed.
type Key struct {
	ID      string     `json:"-"`
	Owner   string     `json:"-"` // the canonical id of its account; "": the cluster
	Created store.Time `json:"-"`
	Version uint32     `json:"-"` // the number of its newest material

	State       State
	Deletion    store.Time        `json:",omitempty"` // when a key that is [Deleting] goes
	Description string            `json:",omitempty"`
	Tags        map[string]string `json:",omitempty"`
	// DefaultOf is the service whose default key this is in its account, such as [ViaS3].
	DefaultOf string `json:",omitempty"`
	// OwnPolicy is nil if the key has the default one; see [Key.PolicyText].
	OwnPolicy *iam.ResourcePolicy `json:",omitempty"`
	Grants    []Grant             `json:",omitempty"`

	Rotations    []Rotation `json:",omitempty"` // one for each version but the first
	RotationDays int        `json:",omitempty"` // 0: it is not rotated by itself
	NextRotation store.Time `json:",omitempty"`

	// RootKey names what its material is sealed under.
	RootKey string `json:",omitempty"`

	rules *rules
	names store.Names // nil if the key is not stored yet
}

// clusterAccount stands for the account in the ARNs of the cluster's keys.
const clusterAccount = "000000000000"

// accountOf returns the number of an owner's account.
func accountOf(owner string) string {
	if owner == "" {
		return clusterAccount
	}
	return iam.AccountID(owner)
}

// ARN returns the name that AWS gives a resource of an owner: "key/ID" or "alias/NAME".
func ARN(region, owner, resource string) string {
	return "arn:aws:kms:" + region + ":" + accountOf(owner) + ":" + resource
}

// ARN returns the key's name as AWS writes it.
func (k *Key) ARN(region string) string { return ARN(region, k.Owner, "key/"+k.ID) }

// ARN returns the ARN of a key, be it deleted. If that cannot be found out now it returns the
// id, which names the key too.
func (s *Service) ARN(ctx context.Context, region, id string) string {
	n, err := s.names.Lookup(ctx, store.NameKey, id)
	if err != nil {
		return id
	}
	return ARN(region, n.Owner, "key/"+id)
}

// Get returns a key as this node's copy has it. Error: [ReasonKey].
func (s *Service) Get(ctx context.Context, id string) (Key, error) {
	e, err := s.lookup(ctx, id)
	if err != nil {
		return Key{}, err
	}
	return e.Key, nil
}

// Keys lists the keys of an owner ("": all) by id, but for deleted ones.
func (s *Service) Keys(ctx context.Context, owner string) (keys []Key, err error) {
	err = s.each(ctx, store.NameKey, owner, "", func(n store.Name) error {
		e, err := s.decode(n)
		if err == nil && e.State != Deleted {
			keys = append(keys, e.Key)
		}
		return err
	})
	return keys, err
}

// lookup reads this node's copy of a key that is not deleted.
func (s *Service) lookup(ctx context.Context, id string) (*entry, error) {
	return s.entry(ctx, s.names.Lookup, id)
}

// entry returns a key that is not deleted. It is shared and must not be changed.
func (s *Service) entry(ctx context.Context, read func(context.Context, store.NameKind, string) (store.Name, error), id string) (*entry, error) {
	n, err := read(ctx, store.NameKey, id)
	if store.Is(err, store.KindNotFound) {
		return nil, noKey(id)
	} else if err != nil {
		return nil, err
	}
	cached, _ := s.entries.Load(id)
	before, _ := cached.(*entry)
	if before != nil && before.gen == n.Gen {
		return before, nil
	}
	e, err := s.decode(n)
	if err != nil {
		return nil, err
	}
	if e.State == Deleted {
		s.entries.Delete(id)
		return nil, noKey(id)
	}
	if before != nil && slices.Equal(before.Envelope, e.Envelope) { // spares asking the root key
		e.open.Store(before.open.Load())
	}
	s.entries.Store(id, e)
	return e, nil
}

// each calls f for every name of a kind that an owner has ("": anyone) and that is longer than
// prefix and begins with it.
func (s *Service) each(ctx context.Context, kind store.NameKind, owner, prefix string, f func(store.Name) error) error {
	return namescan.Each(ctx, s.names, namescan.Query{Kind: kind, Owner: owner, After: prefix, While: prefix, Page: pageSize}, f)
}

const idSize = 16

// parseID returns the bytes of a key's id, which is a UUID in its canonical form, as at AWS.
func parseID(id string) (b []byte, ok bool) {
	u, err := uuid.Parse(id)
	return u[:], err == nil && u.String() == id
}
