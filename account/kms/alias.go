package kms

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"github.com/cairn-storage/cairn/internal/namescan"
	"github.com/cairn-storage/cairn/store"
)

const (
	aliasPrefix = "alias/"
	// ownPrefix begins the aliases of the services' default keys.
	ownPrefix = "alias/aws/"
	// maxAliases is how many a key may have.
	maxAliases = 50
)

var aliasForm = regexp.MustCompile(`^alias/[A-Za-z0-9/_-]{1,250}$`)

// Alias is a name that an account has for one of its keys.
type Alias struct {
	Name    string // with "alias/"
	Key     string
	Created store.Time
}

// aliasName returns the name of an alias's entry.
func aliasName(account, alias string) string {
	if account == clusterAccount {
		return alias
	}
	return account + "/" + alias
}

// checkAlias refuses what a user may not call a key.
func checkAlias(alias string) error {
	if aliasForm.MatchString(alias) && !strings.HasPrefix(alias, ownPrefix) {
		return nil
	}
	return &store.Error{
		Op: "name key", Kind: store.KindInvalid, Reason: ReasonAlias, Resource: fmt.Sprintf("%.80q", alias),
		Hint: `an alias is "alias/" and 1 to 250 letters, digits and /_- that do not begin with "aws/"`,
	}
}

// Aliases lists the aliases of an owner ("": the cluster) by name.
func (s *Service) Aliases(ctx context.Context, owner string) (all []Alias, err error) {
	prefix := aliasName(accountOf(owner), aliasPrefix)
	err = s.each(ctx, store.NameKeyAlias, "", prefix, func(n store.Name) error {
		all = append(all, Alias{aliasPrefix + n.Name[len(prefix):], n.Owner, n.Created})
		return nil
	})
	return all, err
}

// keyAliases is the condition key of a key's aliases. They are read from the root group, so only for
// a policy that tests them.
const keyAliases = "kms:resourcealiases"

// aliases returns the names of an account's key.
func (k *Key) aliases(ctx context.Context) (all []string, err error) {
	if k.names == nil {
		return nil, nil
	}
	err = namescan.Each(ctx, k.names, namescan.Query{Kind: store.NameKeyAlias, Owner: k.ID, Page: pageSize}, func(n store.Name) error {
		all = append(all, strings.TrimPrefix(n.Name, accountOf(k.Owner)+"/"))
		return nil
	})
	return all, err
}

// Alias returns an alias of an owner that is not a service's. Errors: [ReasonAlias], [ReasonKey].
func (s *Service) Alias(ctx context.Context, owner, alias string) (Alias, error) {
	n, err := s.readAlias(ctx, owner, alias)
	return Alias{alias, n.Owner, n.Created}, err
}

func (s *Service) readAlias(ctx context.Context, owner, alias string) (store.Name, error) {
	if err := checkAlias(alias); err != nil {
		return store.Name{}, err
	}
	n, err := s.names.ReadName(ctx, store.NameKeyAlias, aliasName(accountOf(owner), alias))
	if store.Is(err, store.KindNotFound) {
		err = noKey(alias)
	}
	return n, err
}

// CreateAlias gives a key another name in its account. Errors: [store.KindExists], [ReasonAlias].
func (s *Service) CreateAlias(ctx context.Context, alias, id string) error {
	if err := checkAlias(alias); err != nil {
		return err
	}
	e, err := s.nameable(ctx, id)
	if err != nil {
		return err
	}
	_, err = s.names.CreateName(ctx, store.Name{Kind: store.NameKeyAlias, Name: aliasName(accountOf(e.Owner), alias), Owner: id})
	if store.Is(err, store.KindExists) {
		err = &store.Error{Op: "name key", Kind: store.KindExists, Resource: alias}
	}
	return err
}

// MoveAlias has an alias name another key of its account. If it does not name a.Key any more,
// the error is [store.KindConflict].
func (s *Service) MoveAlias(ctx context.Context, a Alias, id string) error {
	e, err := s.nameable(ctx, id)
	if err != nil {
		return err
	}
	n, err := s.unchanged(ctx, e.Owner, a)
	if err == nil {
		n.Owner = id
		_, err = s.names.UpdateName(ctx, n)
	}
	return err
}

// DeleteAlias removes an alias of an owner. If it does not name a.Key any more, the error is
// [store.KindConflict].
func (s *Service) DeleteAlias(ctx context.Context, owner string, a Alias) error {
	n, err := s.unchanged(ctx, owner, a)
	if err != nil {
		return err
	}
	return s.names.DeleteName(ctx, store.NameKeyAlias, n.Name, n.Gen)
}

// unchanged returns the entry of an alias that still names the key for which the caller was
// authorized.
func (s *Service) unchanged(ctx context.Context, owner string, a Alias) (store.Name, error) {
	n, err := s.readAlias(ctx, owner, a.Name)
	if err == nil && n.Owner != a.Key {
		err = store.Errorf(store.KindConflict, "change alias", "%s was moved to another key during the request; try again", a.Name)
	}
	return n, err
}

// nameable returns a key that may get one more alias.
func (s *Service) nameable(ctx context.Context, id string) (*entry, error) {
	e, err := s.entry(ctx, s.names.ReadName, id)
	if err != nil {
		return nil, err
	}
	if e.State == Deleting {
		return nil, e.unusable()
	}
	have, err := s.names.ListNames(ctx, store.NameKeyAlias, id, "", maxAliases)
	if len(have) == maxAliases {
		err = store.Errorf(store.KindTooLarge, "name key", "a key can have at most %d aliases", maxAliases)
	}
	return e, err
}
