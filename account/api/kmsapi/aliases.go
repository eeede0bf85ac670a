package kmsapi

import (
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/store"
)

type ofAlias struct {
	AliasName string `valid:"required,max=256"`
}

type aliasInput struct {
	ofAlias
	TargetKeyId string `valid:"required,max=2048"`
}

// permitAlias asks the caller's own policies about an alias. Its keys must allow too.
func (a *api) permitAlias(q *access.Request, name string) error {
	return q.Authorize(iam.Request{Action: "kms:" + q.Operation, Resource: kms.ARN(a.region, q.Who.CanonicalID, name)})
}

// alias returns an alias that the caller may take from its key.
func (a *api) alias(q *access.Request, name string) (kms.Alias, error) {
	if err := a.permitAlias(q, name); err != nil {
		return kms.Alias{}, err
	}
	alias, err := a.keys.Alias(q.Context(), q.Who.CanonicalID, name)
	if err != nil {
		return alias, err
	}
	if _, err = a.key(q, alias.Key, kms.Use{}); store.ReasonOf(err) == kms.ReasonKey { // its maker died
		err = nil
	}
	return alias, err
}

func (a *api) createAlias(q *access.Request, in *aliasInput) (*query.None, error) {
	if err := a.permitAlias(q, in.AliasName); err != nil {
		return nil, err
	}
	k, err := a.key(q, in.TargetKeyId, kms.Use{})
	if err != nil {
		return nil, err
	}
	return nil, a.keys.CreateAlias(q.Context(), in.AliasName, k.ID)
}

func (a *api) updateAlias(q *access.Request, in *aliasInput) (*query.None, error) {
	alias, err := a.alias(q, in.AliasName)
	if err != nil {
		return nil, err
	}
	k, err := a.key(q, in.TargetKeyId, kms.Use{})
	if err != nil {
		return nil, err
	}
	return nil, a.keys.MoveAlias(q.Context(), alias, k.ID)
}

func (a *api) deleteAlias(q *access.Request, in *ofAlias) (*query.None, error) {
	alias, err := a.alias(q, in.AliasName)
	if err != nil {
		return nil, err
	}
	return nil, a.keys.DeleteAlias(q.Context(), q.Who.CanonicalID, alias)
}

type listAliasesInput struct {
	KeyId string `valid:"max=2048"`
	paging
}

type listedAlias struct {
	AliasName, AliasArn, TargetKeyId string
	CreationDate                     time.Time
}

type aliasList struct {
	Aliases []listedAlias
	more
}

func (a *api) listAliases(q *access.Request, in *listAliasesInput) (*aliasList, error) {
	var only kms.Key
	err := permit(q)
	if err == nil && in.KeyId != "" {
		if only, err = a.find(q, in.KeyId, q.Operation); err == nil && only.Owner != q.Who.CanonicalID {
			err = noAccess(q, q.Operation)
		}
	}
	if err != nil {
		return nil, err
	}
	aliases, err := a.keys.Aliases(q.Context(), q.Who.CanonicalID)
	out := &aliasList{}
	for _, x := range aliases {
		if only.ID == "" || only.ID == x.Key {
			out.Aliases = append(out.Aliases, listedAlias{x.Name, kms.ARN(a.region, q.Who.CanonicalID, x.Name), x.Key, when(x.Created)})
		}
	}
	out.Aliases, out.more = page(out.Aliases, in.paging, func(x listedAlias) string { return x.AliasName })
	return out, err
}
