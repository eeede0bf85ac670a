package kms

import (
	"context"
	"maps"
	"strings"
	"uuid"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

// Limits, which are lower than AWS's: every node has all keys in memory.
const (
	maxKeys = 1000 // of an account
	maxTags = 50   // of a key
)

// Spec is what a new key is to be.
type Spec struct {
	Owner       string // the canonical id of its account; "": the cluster
	Alias       string // with or without "alias/" before it; may be empty
	Description string
	Policy      *iam.ResourcePolicy // nil: the default, which leaves all to the account's own policies
	Tags        map[string]string
}

// Create makes a key. Errors: [store.KindExists] if the owner has a key of that alias,
// [store.KindInvalid], [store.KindTooLarge].
func (s *Service) Create(ctx context.Context, spec Spec) (Key, error) {
	alias := ""
	if spec.Alias != "" {
		alias = aliasPrefix + strings.TrimPrefix(spec.Alias, aliasPrefix)
		if err := checkAlias(alias); err != nil {
			return Key{}, err
		}
	}
	want := Key{Owner: spec.Owner, Description: spec.Description, OwnPolicy: spec.Policy}
	if err := want.tag(spec.Tags); err != nil {
		return Key{}, err
	}
	have, err := s.Keys(ctx, spec.Owner)
	if err != nil {
		return Key{}, err
	}
	limit, err := s.keyLimit(ctx, spec.Owner)
	if err != nil {
		return Key{}, err
	}
	if len(have) >= limit {
		return Key{}, store.Errorf(store.KindTooLarge, "create key", "the account can have at most %d keys", limit)
	}
	k, fresh, err := s.create(ctx, want, alias)
	if err == nil && !fresh {
		err = &store.Error{Op: "create key", Kind: store.KindExists, Resource: alias, Hint: "see: cairn key list"}
	}
	return k, err
}

// create makes a key unless the alias has one; it returns that of the alias.
func (s *Service) create(ctx context.Context, want Key, alias string) (k Key, fresh bool, err error) {
	want.ID, want.State = uuid.New().String(), Enabled
	var era store.Era
	if alias != "" {
		n, err := s.names.CreateName(ctx, store.Name{Kind: store.NameKeyAlias, Name: aliasName(accountOf(want.Owner), alias), Owner: want.ID})
		if err != nil && !store.Is(err, store.KindExists) {
			return Key{}, false, err
		}
		want.ID = n.Owner
		if err != nil { // the alias may have outlived a key of this id
			era = s.Generation.Of(n.Gen)
		}
	}
	e := &entry{Key: want}
	e.numberNext(era)
	if err := s.reseal(ctx, e, 1); err != nil {
		return Key{}, false, err
	}
	n, err := s.names.CreateName(ctx, store.Name{Kind: store.NameKey, Name: e.ID, Owner: e.Owner, Attrs: e.encode()})
	if fresh = err == nil; fresh || store.Is(err, store.KindExists) {
		e, err = s.decode(n)
	}
	if err != nil {
		return Key{}, false, err
	}
	return e.Key, fresh, nil
}

// Describe gives a key another description.
func (s *Service) Describe(ctx context.Context, id, description string) error {
	return s.edit(ctx, id, func(k *Key) error {
		k.Description = description
		return k.fits()
	})
}

// Tag adds tags to a key, or replaces their values.
func (s *Service) Tag(ctx context.Context, id string, tags map[string]string) error {
	return s.edit(ctx, id, func(k *Key) error { return k.tag(tags) })
}

func (k *Key) tag(tags map[string]string) error {
	if k.Tags == nil {
		k.Tags = map[string]string{}
	}
	if maps.Copy(k.Tags, tags); len(k.Tags) > maxTags {
		return store.Errorf(store.KindTooLarge, "tag key", "a key can have at most %d tags", maxTags)
	}
	return k.fits()
}

// Untag removes those of the tags that a key has.
func (s *Service) Untag(ctx context.Context, id string, names []string) error {
	return s.edit(ctx, id, func(k *Key) error {
		for _, name := range names {
			delete(k.Tags, name)
		}
		return nil
	})
}

// keyLimit returns how many keys an owner may have.
func (s *Service) keyLimit(ctx context.Context, owner string) (int, error) {
	if owner == "" {
		return maxKeys, nil
	}
	accounts, err := s.names.ListNames(ctx, store.NameAccount, owner, "", 1)
	if len(accounts) == 0 || iam.QuotaOf(accounts[0]).KMSKeys == 0 {
		return maxKeys, err
	}
	return int(iam.QuotaOf(accounts[0]).KMSKeys), nil
}
