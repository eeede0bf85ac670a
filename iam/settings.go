package iam

import (
	"context"

	"cairn/store"
)

// Settings are what others need to know of the owner of something.
type Settings struct {
	Name  string             // of the account
	Block *PublicAccessBlock // nil: it has none
}

// PublicAccessBlock says in which ways buckets cannot be made public. The fields are named
// as S3 names them.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/access-control-block-public-access.html
type PublicAccessBlock struct {
	BlockPublicAcls       bool // new public ACLs are refused
	IgnorePublicAcls      bool // those that exist do not count
	BlockPublicPolicy     bool // a new public policy is refused
	RestrictPublicBuckets bool // one that exists allows nothing to other accounts
}

func (b *PublicAccessBlock) flags() [4]*bool {
	return [...]*bool{&b.BlockPublicAcls, &b.IgnorePublicAcls, &b.BlockPublicPolicy, &b.RestrictPublicBuckets}
}

// Union returns what either blocks. Both may be nil.
func (b *PublicAccessBlock) Union(other *PublicAccessBlock) PublicAccessBlock {
	return *blockOf(b.bits() | other.bits())
}

func (b *PublicAccessBlock) bits() (bits byte) {
	if b == nil {
		return 0
	}
	for i, on := range b.flags() {
		if *on {
			bits |= 1 << i
		}
	}
	return bits
}

func blockOf(bits byte) *PublicAccessBlock {
	b := &PublicAccessBlock{}
	for i, on := range b.flags() {
		*on = bits&(1<<i) != 0
	}
	return b
}

// accountFormat is the first byte of an account's attributes, which are empty or:
// u8 format | u8 public access block, its first field in the lowest bit.
const accountFormat = 1

// Settings returns those of the account of a canonical id. But for the first time it answers from
// this node's copy of the registry. Every id is remembered, so it is not for those that a
// client makes up. Error: [store.KindNotFound].
func (s *Service) Settings(ctx context.Context, canonicalID string) (Settings, error) {
	name, ok := s.accountNames.Load(canonicalID)
	if !ok {
		u, err := s.Find(ctx, canonicalID)
		if err != nil && !store.Is(err, store.KindNotFound) {
			return Settings{}, err
		}
		name = u.Name
		s.accountNames.Store(canonicalID, name)
	}
	if name != "" {
		n, err := s.names.Lookup(ctx, store.NameAccount, name.(string))
		switch {
		case err == nil && n.Owner == canonicalID:
			return settingsOf(n)
		case err != nil && !store.Is(err, store.KindNotFound):
			return Settings{}, err
		}
	}
	return Settings{}, &store.Error{Op: "find account", Kind: store.KindNotFound, Resource: canonicalID}
}

// ReadSettings is Settings for a caller's own, answered linearizably.
func (s *Service) ReadSettings(ctx context.Context, who *Identity) (Settings, error) {
	n, err := s.readAccount(ctx, who)
	if err != nil {
		return Settings{}, err
	}
	return settingsOf(n)
}

// SetPublicAccessBlock replaces the block of a caller's account; nil removes it. A change by
// another in the meantime is [store.KindConflict].
func (s *Service) SetPublicAccessBlock(ctx context.Context, who *Identity, b *PublicAccessBlock) error {
	n, err := s.readAccount(ctx, who)
	if err != nil {
		return err
	}
	if _, err := settingsOf(n); err != nil {
		return err
	}
	if n.Attrs = nil; b != nil {
		n.Attrs = []byte{accountFormat, b.bits()}
	}
	_, err = s.names.UpdateName(ctx, n)
	return err
}

func (s *Service) readAccount(ctx context.Context, who *Identity) (store.Name, error) {
	n, err := s.names.ReadName(ctx, store.NameAccount, who.DisplayName)
	if err == nil && n.Owner != who.CanonicalID {
		err = &store.Error{Op: "read account", Kind: store.KindDenied, Resource: who.DisplayName, Hint: "the account was removed"}
	}
	return n, err
}

func settingsOf(n store.Name) (Settings, error) {
	switch {
	case len(n.Attrs) == 0:
		return Settings{Name: n.Name}, nil
	case len(n.Attrs) == 2 && n.Attrs[0] == accountFormat:
		return Settings{Name: n.Name, Block: blockOf(n.Attrs[1])}, nil
	}
	return Settings{}, &store.Error{Op: "read account", Kind: store.KindUnknownFormat, Resource: n.Name, Hint: "a newer version wrote it; upgrade this node"}
}
