package kms

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"cairn/store"
)

const (
	aliasPrefix = "alias/"
	// ownPrefix begins the aliases of the services' default keys.
	ownPrefix = "alias/aws/"
)

// The aliases of the keys that volumes, filesystems and objects have if no other is asked for.
const (
	EBS = ownPrefix + "ebs"
	EFS = ownPrefix + "elasticfilesystem"
	S3  = ownPrefix + "s3"
)

// Targets is the alias of the key that seals the secrets of S3's targets.
const Targets = ownPrefix + "targets"

// defaults are the aliases whose keys are made when they are first asked for.
var defaults = []string{EBS, EFS, S3, Targets}

// Create makes a key. An alias, with or without "alias/" before it, may be empty.
// Errors: [store.KindExists] if there is a key of that alias, [store.KindInvalid].
func (s *Service) Create(ctx context.Context, alias string) (Key, error) {
	if alias != "" {
		alias = aliasPrefix + strings.TrimPrefix(alias, aliasPrefix)
		if !validAlias(alias) || strings.HasPrefix(alias, ownPrefix) {
			return Key{}, &store.Error{
				Op: "create key", Kind: store.KindInvalid, Resource: fmt.Sprintf("%.80q", alias),
				Hint: `an alias has 1 to 250 letters, digits and /_- and does not begin with "aws/"`,
			}
		}
	}
	k, fresh, err := s.create(ctx, alias)
	if err == nil && !fresh {
		err = &store.Error{Op: "create key", Kind: store.KindExists, Resource: alias, Hint: "see: cairn key list"}
	}
	return k, err
}

// create makes a key unless the alias has one; it returns that of the alias.
func (s *Service) create(ctx context.Context, alias string) (k Key, fresh bool, err error) {
	id := newID()
	if alias != "" {
		n, err := s.names.CreateName(ctx, store.Name{Kind: store.NameKeyAlias, Name: alias, Owner: id})
		if err != nil && !store.Is(err, store.KindExists) {
			return Key{}, false, err
		}
		id = n.Owner
	}
	e := &entry{state: Enabled}
	s.addVersion(id, e)
	n, err := s.names.CreateName(ctx, store.Name{Kind: store.NameKey, Name: id, Attrs: e.encode()})
	if fresh = err == nil; store.Is(err, store.KindExists) {
		e, err = decodeEntry(n)
	}
	if err != nil {
		return Key{}, false, err
	}
	return keyOf(n, e), fresh, nil
}

// Resolve returns the id of a key that is named by its id, an alias, or the ARN of
// either. The default key of a service is made when it is first asked for.
func (s *Service) Resolve(ctx context.Context, name string) (string, error) {
	if strings.HasPrefix(name, "arn:") {
		name = strings.TrimPrefix(name[strings.LastIndexByte(name, ':')+1:], "key/")
	}
	if _, ok := parseID(name); ok {
		_, _, err := s.lookup(ctx, name)
		return name, err
	}
	alias := aliasPrefix + strings.TrimPrefix(name, aliasPrefix)
	if !validAlias(alias) {
		return "", noKey(fmt.Sprintf("%.80q", name))
	}
	n, err := s.names.Lookup(ctx, store.NameKeyAlias, alias)
	if err == nil {
		_, _, err = s.lookup(ctx, n.Owner)
	}
	if store.Is(err, store.KindNotFound) {
		if !slices.Contains(defaults, alias) {
			return "", noKey(alias)
		}
		k, _, err := s.create(ctx, alias)
		return k.ID, err
	}
	return n.Owner, err
}

func noKey(name string) error {
	return &store.Error{Op: "find key", Kind: store.KindNotFound, Reason: ReasonKey, Resource: name, Hint: "see: cairn key list"}
}

func validAlias(s string) bool {
	if len(s) <= len(aliasPrefix) || len(s) > 256 {
		return false
	}
	for i := range len(s) {
		switch c := s[i]; {
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', c == '/', c == '_', c == '-':
		default:
			return false
		}
	}
	return true
}

// IsDefault reports whether a key is the default one of a service.
func (s *Service) IsDefault(ctx context.Context, id string) (bool, error) {
	for _, alias := range defaults {
		n, err := s.names.Lookup(ctx, store.NameKeyAlias, alias)
		if err == nil && n.Owner == id {
			return true, nil
		}
		if err != nil && !store.Is(err, store.KindNotFound) {
			return false, err
		}
	}
	return false, nil
}

// ARN returns a key's name as AWS writes it. Keys are the cluster's, not an account's.
func ARN(region, id string) string { return "arn:aws:kms:" + region + ":000000000000:key/" + id }
