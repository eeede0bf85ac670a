package iam

import (
	"cmp"
	"context"

	"github.com/cairn-storage/cairn/store"
)

// Settings are what others need to know of the owner of something.
type Settings struct {
	Name  string             `json:"-"`          // of the account
	Block *PublicAccessBlock `json:",omitempty"` // nil: it has none
	Quota Quota              `json:",omitzero"`
}

// DefaultBuckets is how many buckets an account can have unless its quota says otherwise.
const DefaultBuckets = 1_000_000

// Quota is what the cluster's administrator allows an account. Zero is no limit.
type Quota struct {
	Bytes       int64 `json:"bytes,omitempty"`   // in all its buckets, with old versions
	Objects     int64 `json:"objects,omitempty"` // likewise
	Buckets     int64 `json:"buckets,omitempty"` // zero: [DefaultBuckets]
	Volumes     int64 `json:"volumes,omitempty"`
	VolumeBytes int64 `json:"volume_bytes,omitempty"` // the sum of their sizes
	Filesystems int64 `json:"filesystems,omitempty"`
	FileBytes   int64 `json:"file_bytes,omitempty"` // in all of them

	// These have a default in place of zero, which the service that enforces them knows.
	Users         int64 `json:"users,omitempty"`
	AccessKeys    int64 `json:"access_keys,omitempty"` // of each user
	KMSKeys       int64 `json:"kms_keys,omitempty"`
	SettingsBytes int64 `json:"settings_bytes,omitempty"` // of each bucket

	// The budgets of requests over HTTP, at each gateway.
	Requests    int64 `json:"requests,omitempty"`    // a second
	Bandwidth   int64 `json:"bandwidth,omitempty"`   // bytes a second, in and out together
	Concurrency int64 `json:"concurrency,omitempty"` // requests at a time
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

// Union returns what either blocks. Both may be nil.
func (b *PublicAccessBlock) Union(other *PublicAccessBlock) PublicAccessBlock {
	b = cmp.Or(b, &PublicAccessBlock{})
	other = cmp.Or(other, &PublicAccessBlock{})
	return PublicAccessBlock{
		BlockPublicAcls:       b.BlockPublicAcls || other.BlockPublicAcls,
		IgnorePublicAcls:      b.IgnorePublicAcls || other.IgnorePublicAcls,
		BlockPublicPolicy:     b.BlockPublicPolicy || other.BlockPublicPolicy,
		RestrictPublicBuckets: b.RestrictPublicBuckets || other.RestrictPublicBuckets,
	}
}

func blockOf(bits byte) *PublicAccessBlock {
	return &PublicAccessBlock{BlockPublicAcls: bits&1 != 0, IgnorePublicAcls: bits&2 != 0, BlockPublicPolicy: bits&4 != 0, RestrictPublicBuckets: bits&8 != 0}
}

// Settings returns those of the account of a canonical id. But for the first time it answers from
// this node's copy of the registry. Every id is remembered, so it is not for those that a
// client makes up. Error: [store.KindNotFound].
func (s *Service) Settings(ctx context.Context, canonicalID string) (Settings, error) {
	n, err := s.accountRow(ctx, canonicalID)
	if err != nil {
		return Settings{}, err
	}
	return deref(s.settings.of(n))
}

func deref(s *Settings, err error) (Settings, error) {
	if err != nil {
		return Settings{}, err
	}
	return *s, nil
}

func (s *Service) accountRow(ctx context.Context, canonicalID string) (store.Name, error) {
	name, ok := s.accountNames.Load(canonicalID)
	if !ok {
		a, err := s.Find(ctx, canonicalID)
		if err != nil && !store.Is(err, store.KindNotFound) {
			return store.Name{}, err
		}
		name = a.Name
		s.accountNames.Store(canonicalID, name)
	}
	if name != "" {
		n, err := s.names.Lookup(ctx, store.NameAccount, name.(string))
		if err == nil && n.Owner == canonicalID || err != nil && !store.Is(err, store.KindNotFound) {
			return n, err
		}
	}
	return store.Name{}, noAccount(canonicalID)
}

// ReadSettings is Settings for a caller's own, answered linearizably.
func (s *Service) ReadSettings(ctx context.Context, who *Identity) (Settings, error) {
	n, err := s.readAccount(ctx, who.DisplayName, who.CanonicalID)
	if err != nil {
		return Settings{}, err
	}
	return deref(settingsOf(n))
}

// SetPublicAccessBlock replaces the block of a caller's account; nil removes it. A change by
// another in the meantime is [store.KindConflict].
func (s *Service) SetPublicAccessBlock(ctx context.Context, who *Identity, b *PublicAccessBlock) error {
	return s.changeSettings(ctx, who.DisplayName, who.CanonicalID, func(s *Settings) { s.Block = b })
}

// SetQuota replaces the quota of an account. What it has beyond a new limit stays.
// A change by another in the meantime is [store.KindConflict].
func (s *Service) SetQuota(ctx context.Context, a Account, q Quota) error {
	if min(q.Bytes, q.Objects, q.Buckets, q.Volumes, q.VolumeBytes, q.Filesystems, q.FileBytes, q.Requests, q.Bandwidth, q.Concurrency,
		q.Users, q.AccessKeys, q.KMSKeys, q.SettingsBytes) < 0 {
		return &store.Error{Op: "set quota", Kind: store.KindInvalid, Resource: a.Name, Hint: "a limit cannot be negative; 0 means unlimited"}
	}
	return s.changeSettings(ctx, a.Name, a.CanonicalID, func(s *Settings) { s.Quota = q })
}

func (s *Service) changeSettings(ctx context.Context, name, canonicalID string, change func(*Settings)) error {
	n, err := s.readAccount(ctx, name, canonicalID)
	if err != nil {
		return err
	}
	settings, err := settingsOf(n)
	if err != nil {
		return err
	}
	change(settings)
	n.Attrs = Encode(settings)
	_, err = s.names.UpdateName(ctx, n)
	return err
}

func (s *Service) readAccount(ctx context.Context, name, canonicalID string) (store.Name, error) {
	n, err := s.names.ReadName(ctx, store.NameAccount, name)
	if err == nil && n.Owner != canonicalID {
		err = &store.Error{Op: "read account", Kind: store.KindDenied, Resource: name, Hint: "the account was removed"}
	}
	return n, err
}

// QuotaOf returns the quota in an account's entry; none if that cannot be read.
func QuotaOf(account store.Name) Quota {
	s, _ := deref(settingsOf(account))
	return s.Quota
}

// settingsOf reads an account's attributes. They are empty at first; format 1 was
// u8 format | u8 public access block, its first field in the lowest bit.
func settingsOf(n store.Name) (*Settings, error) {
	s := &Settings{Name: n.Name}
	switch {
	case len(n.Attrs) == 0:
		return s, nil
	case len(n.Attrs) == 2 && n.Attrs[0] == 1:
		s.Block = blockOf(n.Attrs[1])
		return s, nil
	}
	return s, Decode(n, s)
}
