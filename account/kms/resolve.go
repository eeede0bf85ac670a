package kms

import (
	"context"
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/store"
)

// The aliases of the keys that an account's volumes, filesystems and objects have if no other
// is asked for.
const (
	EBS = ownPrefix + "ebs"
	EFS = ownPrefix + "elasticfilesystem"
	S3  = ownPrefix + "s3"
)

// Targets is the alias of the cluster's key that seals the secrets of targets.
const Targets = ownPrefix + "targets"

// defaults are the aliases whose keys are made when they are first asked for, and who may
// use them.
var defaults = map[string]string{EBS: ViaEC2, EFS: ViaEFS, S3: ViaS3, Targets: ""}

// Name is how somebody names a key.
type Name struct {
	Account string // the number in an ARN; empty if it is none
	ID      string // empty if it is an alias
	Alias   string // with "alias/"
}

// ParseName reads the id of a key, an alias with or without "alias/", or the ARN of either. The
// region of an ARN is not looked at: a cluster has one. Error: [ReasonKey].
func ParseName(s string) (n Name, err error) {
	rest := s
	if parts := strings.Split(s, ":"); len(parts) == 6 && parts[0] == "arn" && parts[2] == "kms" && len(parts[4]) == len(clusterAccount) {
		n.Account, rest = parts[4], strings.TrimPrefix(parts[5], "key/")
	}
	if _, ok := parseID(rest); ok {
		n.ID = rest
	} else if n.Alias = aliasPrefix + strings.TrimPrefix(rest, aliasPrefix); !aliasForm.MatchString(n.Alias) {
		return Name{}, noKey(fmt.Sprintf("%.80q", s))
	}
	return n, nil
}

// Resolve returns the id of the key that a service is to use, of a name that [ParseName] reads.
// A bare alias is one of the caller's account; if ctx has no caller of an account, or is one of
// [AcrossAccounts], the owner's.
// Behind an account's own aliases come the cluster's. The default key of a service is made when
// it is first asked for. Whether the caller may use the key is decided when it does.
func (s *Service) Resolve(ctx context.Context, owner, name string) (string, error) {
	n, err := ParseName(name)
	if err != nil {
		return "", err
	}
	if who, _, _ := callerOf(ctx); who != nil && who.Service == nil && !actsAcrossAccounts(ctx, who) {
		owner = who.CanonicalID
	}
	k, err := s.Find(ctx, owner, n)
	switch {
	case store.ReasonOf(err) == ReasonKey && n.Account == "" && n.ID == "" && !strings.HasPrefix(n.Alias, ownPrefix):
		k, err = s.Find(ctx, "", n)
	case err == nil && n.ID == "" && k.Owner != owner && k.Owner != "":
		// An id cannot be guessed, an alias can: only who may describe the key learns of it.
		if s.Permit(ctx, k.ID, Use{Action: "DescribeKey"}) != nil {
			err = noKey(n.Alias)
		}
	}
	return k.ID, err
}

// Find returns the key that an owner ("": the cluster) means by a name, whoever's it is. The
// owner's default key of a service is made when it is first asked for. Error: [ReasonKey].
func (s *Service) Find(ctx context.Context, owner string, n Name) (k Key, err error) {
	if n.ID != "" {
		if k, err = s.Get(ctx, n.ID); err == nil && n.Account != "" && n.Account != accountOf(k.Owner) {
			return Key{}, noKey(n.ID)
		}
		return k, err
	}
	if n.Account == "" {
		n.Account = accountOf(owner)
	}
	row, err := s.names.Lookup(ctx, store.NameKeyAlias, aliasName(n.Account, n.Alias))
	if err == nil {
		k, err = s.Get(ctx, row.Owner)
	}
	if !store.Is(err, store.KindNotFound) {
		return k, err
	}
	service, isDefault := defaults[n.Alias]
	if !isDefault || n.Account != accountOf(owner) || service == "" && owner != "" {
		return Key{}, noKey(n.Alias)
	}
	want := Key{Owner: owner, DefaultOf: service, Description: "Default key for " + n.Alias[len(ownPrefix):] + " when no other key is named"}
	s.schedule(&want, DefaultRotationDays)
	k, _, err = s.create(ctx, want, n.Alias)
	return k, err
}

// IsDefault reports whether a key is the default one of a service.
func (s *Service) IsDefault(ctx context.Context, id string) (bool, error) {
	k, err := s.Get(ctx, id)
	if err != nil || k.Owner != "" {
		return k.DefaultOf != "", err
	}
	aliases, err := s.names.ListNames(ctx, store.NameKeyAlias, id, "", 1) // the cluster's keys have one at most
	return len(aliases) == 1 && strings.HasPrefix(aliases[0].Name, ownPrefix), err
}
