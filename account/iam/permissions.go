package iam

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/cairn-storage/cairn/account/iam/managed"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/store"
)

// Source is a compiled policy with the name by which people know it.
type Source struct {
	Name   string // the ARN of a managed policy; else such as "user/ann: read-logs"
	Policy *policy.Policy
}

// holder is a user, group or role, ready for decisions.
type holder struct {
	Entity
	Permissions
	Groups []string

	owner  string // canonical id
	arn    string
	inline []Source
}

// holders returns the cache of one kind of them.
func holders(kind store.NameKind, word string) *rowCache[holder] {
	return &rowCache[holder]{kind: kind, prepare: func(n store.Name) (*holder, error) {
		h := &holder{owner: n.Owner}
		if err := Decode(n, h); err != nil {
			return nil, err
		}
		h.arn = h.ARN(AccountID(n.Owner), word)
		for _, name := range slices.Sorted(maps.Keys(h.Inline)) {
			s, err := compile(word+"/"+h.Name+": "+name, h.Inline[name])
			if err != nil {
				return nil, err
			}
			h.inline = append(h.inline, *s)
		}
		return h, nil
	}}
}

func prepareManaged(n store.Name) (*Source, error) {
	var p Policy
	if err := Decode(n, &p); err != nil {
		return nil, err
	}
	return compile(p.ARN(AccountID(n.Owner), "policy"), p.Document())
}

// compile reads a policy that was accepted once. Failing to is an error, not an empty policy:
// it may have denied.
func compile(name, document string) (*Source, error) {
	p, err := policy.ParseStored(policy.OfIdentity, []byte(document))
	if err != nil {
		return nil, &store.Error{Op: "read policy", Kind: store.KindUnknownFormat, Resource: name, Err: err, Hint: "it was accepted by a newer version; upgrade this node"}
	}
	return &Source{name, p}, nil
}

var builtIn = sync.OnceValue(func() map[string]*Source {
	all := map[string]*Source{}
	for _, p := range managed.All() {
		s, err := compile(p.ARN(), p.Document())
		if err != nil {
			panic("iam: " + err.Error())
		}
		all[s.Name] = s
	}
	return all
})

// ManagedPolicy returns the version in force of a policy that an account can attach: one of its
// own or one of all accounts. Error: [store.KindNotFound].
func (s *Service) ManagedPolicy(ctx context.Context, accountID, arn string) (*Source, error) {
	if p := builtIn()[arn]; p != nil {
		return p, nil
	}
	if account, kind, name, ok := SplitARN(arn); ok && kind == "policy" && account == accountID {
		if p, err := s.policies.lookup(ctx, s.names, RowName(account, name)); err != nil || strings.EqualFold(p.Name, arn) {
			return p, err
		}
	}
	return nil, &store.Error{Op: "find policy", Kind: store.KindNotFound, Resource: arn}
}

// appendManaged adds policies by their ARNs. One that is gone allows nothing.
func (s *Service) appendManaged(ctx context.Context, to []Source, accountID string, arns ...string) ([]Source, error) {
	for _, arn := range arns {
		switch p, err := s.ManagedPolicy(ctx, accountID, arn); {
		case err == nil:
			to = append(to, *p)
		case !store.Is(err, store.KindNotFound):
			return nil, err
		}
	}
	return to, nil
}

// policiesOf returns the policies of a user or role, with those of its groups. A group or policy
// that is missing was renamed or removed since h was read, and may have denied:
// the error is [store.KindConflict].
func (s *Service) policiesOf(ctx context.Context, accountID string, h *holder) ([]Source, error) {
	all := slices.Clip(h.inline)
	for _, arn := range h.Attached {
		p, err := s.ManagedPolicy(ctx, accountID, arn)
		if err != nil {
			return nil, overtaken(err)
		}
		all = append(all, *p)
	}
	for _, name := range h.Groups {
		g, err := s.groups.lookup(ctx, s.names, RowName(accountID, name))
		if err != nil {
			return nil, overtaken(err)
		}
		more, err := s.policiesOf(ctx, accountID, g)
		if err != nil {
			return nil, err
		}
		all = append(all, more...)
	}
	return all, nil
}

func overtaken(err error) error {
	if store.Is(err, store.KindNotFound) {
		return &store.Error{Op: "read permissions", Kind: store.KindConflict, Err: err, Hint: "the permissions are being changed; try again"}
	}
	return err
}
