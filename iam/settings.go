package iam

import (
	"context"

	"cairn/store"
)

// Account is what others need to know of the owner of something.
type Account struct {
	Name  string             // of its user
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

// userFormat is the first byte of a user's attributes, which are empty or:
// u8 format | u8 public access block, its first field in the lowest bit.
const userFormat = 1

// Account returns the account of a canonical id. But for the first time it answers from
// this node's copy of the registry. Every id is remembered, so it is not for those that a
// client makes up. Error: [store.KindNotFound].
func (s *Service) Account(ctx context.Context, canonicalID string) (Account, error) {
	name, ok := s.userNames.Load(canonicalID)
	if !ok {
		u, err := s.Find(ctx, canonicalID)
		if err != nil && !store.Is(err, store.KindNotFound) {
			return Account{}, err
		}
		name = u.Name
		s.userNames.Store(canonicalID, name)
	}
	if name != "" {
		n, err := s.names.Lookup(ctx, store.NameUser, name.(string))
		switch {
		case err == nil && n.Owner == canonicalID:
			return accountOf(n)
		case err != nil && !store.Is(err, store.KindNotFound):
			return Account{}, err
		}
	}
	return Account{}, &store.Error{Op: "find account", Kind: store.KindNotFound, Resource: canonicalID}
}

// ReadAccount is Account for a caller's own, answered linearizably.
func (s *Service) ReadAccount(ctx context.Context, who *Identity) (Account, error) {
	n, err := s.readUser(ctx, who)
	if err != nil {
		return Account{}, err
	}
	return accountOf(n)
}

// SetPublicAccessBlock replaces the block of a caller's account; nil removes it. A change by
// another in the meantime is [store.KindConflict].
func (s *Service) SetPublicAccessBlock(ctx context.Context, who *Identity, b *PublicAccessBlock) error {
	n, err := s.readUser(ctx, who)
	if err != nil {
		return err
	}
	if _, err := accountOf(n); err != nil {
		return err
	}
	if n.Attrs = nil; b != nil {
		n.Attrs = []byte{userFormat, b.bits()}
	}
	_, err = s.names.UpdateName(ctx, n)
	return err
}

func (s *Service) readUser(ctx context.Context, who *Identity) (store.Name, error) {
	n, err := s.names.ReadName(ctx, store.NameUser, who.DisplayName)
	if err == nil && n.Owner != who.CanonicalID {
		err = &store.Error{Op: "read account", Kind: store.KindDenied, Resource: who.DisplayName, Hint: "the user was removed"}
	}
	return n, err
}

func accountOf(n store.Name) (Account, error) {
	switch {
	case len(n.Attrs) == 0:
		return Account{Name: n.Name}, nil
	case len(n.Attrs) == 2 && n.Attrs[0] == userFormat:
		return Account{Name: n.Name, Block: blockOf(n.Attrs[1])}, nil
	}
	return Account{}, &store.Error{Op: "read account", Kind: store.KindUnknownFormat, Resource: n.Name, Hint: "a newer version wrote it; upgrade this node"}
}
