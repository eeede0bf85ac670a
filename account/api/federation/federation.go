// Package federation keeps the identity providers that accounts trust, and has the operations of
// IAM on them. STS asks it whom a token must be from.
//
// A provider is one row of the registry. Each change replaces the row if nobody else has since it
// was read, and is durable when it is answered. To remove a provider stops new sessions, not those
// that it has vouched for, as at AWS. Nothing here speaks to a provider.
package federation

import (
	"context"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

// Kind is the protocol of a provider, as its ARN has it.
type Kind string

// The kinds.
const (
	OIDC Kind = "oidc-provider"
	SAML Kind = "saml-provider"
)

// maxProviders bounds those of one kind in an account, but for creations that race.
const maxProviders = 100

// Provider is the attributes of a store.NameProvider, in [iam.Encode]'s form.
type Provider struct {
	ARN     string
	Created time.Time
	Tags    map[string]string `json:",omitempty"`

	ClientIDs   []string `json:",omitempty"` // of OIDC
	Thumbprints []string `json:",omitempty"`
	PlainHTTP   bool     `json:",omitempty"` // its URL begins with http://

	Metadata   []byte    `json:",omitempty"` // of SAML
	ValidUntil time.Time `json:",omitzero"`
}

// ARN returns that of a provider. The name of one of OIDC is its URL without the scheme.
func (k Kind) ARN(accountID, name string) string {
	return "arn:aws:iam::" + accountID + ":" + string(k) + "/" + name
}

// Split takes the ARN of a provider apart.
func (k Kind) Split(arn string) (accountID, name string, ok bool) {
	accountID, _, _, _ = iam.SplitARN(arn)
	name, ok = strings.CutPrefix(arn, k.ARN(accountID, ""))
	return accountID, name, ok && name != ""
}

func (k Kind) row(accountID, name string) string { return iam.RowName(accountID, string(k)+"/"+name) }

// Providers are those of all accounts. Its methods may be called concurrently.
type Providers struct{ names store.Names }

// New returns the providers in a registry.
func New(names store.Names) *Providers { return &Providers{names} }

// Find returns a provider by this node's copy of the registry. Error: [store.KindNotFound].
func (s *Providers) Find(ctx context.Context, k Kind, accountID, name string) (*Provider, error) {
	n, err := s.names.Lookup(ctx, store.NameProvider, k.row(accountID, name))
	if err != nil {
		return nil, err
	}
	p := &Provider{}
	return p, iam.Decode(n, p)
}

// authorize asks for the request's own action.
func authorize(q *access.Request, arn string, keys iam.Keys) error {
	return q.Authorize(iam.Request{Action: "iam:" + q.Operation, Resource: arn, Keys: keys})
}

func invalid(format string, args ...any) error {
	return access.Errorf(http.StatusBadRequest, "InvalidInput", format, args...)
}

func tooMany(what string, limit int) error {
	return access.Errorf(http.StatusConflict, "LimitExceeded", "Cannot exceed quota for %s: %d", what, limit)
}

// create adds a provider of the caller's account.
func (s *Providers) create(q *access.Request, k Kind, name string, p *Provider, tags []Tag) (err error) {
	p.ARN, p.Created = k.ARN(q.Who.AccountID(), name), q.Origin.Time.Truncate(time.Second)
	if p.Tags, err = TagMap(tags); err != nil {
		return invalid("%v", err)
	}
	keys := iam.Keys{}.RequestTags(p.Tags).ResourceTags(p.Tags)
	if err := authorize(q, p.ARN, keys); err != nil {
		return err
	}
	if len(tags) > 0 {
		if err := q.Authorize(iam.Request{Action: "iam:Tag" + strings.TrimPrefix(q.Operation, "Create"), Resource: p.ARN, Keys: keys}); err != nil {
			return err
		}
	}
	if others, err := s.all(q, k); err != nil {
		return err
	} else if len(others) >= maxProviders {
		return tooMany("providers of one kind in an account", maxProviders)
	}
	_, err = s.names.CreateName(q.Context(), store.Name{Kind: store.NameProvider, Name: k.row(q.Who.AccountID(), name), Owner: q.Who.CanonicalID, Attrs: iam.Encode(p)})
	if store.Is(err, store.KindExists) {
		return access.Errorf(http.StatusConflict, "EntityAlreadyExists", "Provider %s already exists.", p.ARN)
	}
	return err
}

// all returns the providers of a kind in the caller's account, by their names.
func (s *Providers) all(q *access.Request, k Kind) (all []*Provider, err error) {
	prefix := k.row(q.Who.AccountID(), "")
	rows, err := s.names.ListNames(q.Context(), store.NameProvider, q.Who.CanonicalID, prefix, 2*maxProviders)
	for i := 0; err == nil && i < len(rows) && strings.HasPrefix(rows[i].Name, prefix); i++ {
		all = append(all, &Provider{})
		err = iam.Decode(rows[i], all[i])
	}
	return all, err
}

// read returns a provider of the caller's account, if the request's action on it is allowed. Only
// who is allowed learns that there is none.
func (s *Providers) read(q *access.Request, k Kind, arn string, keys iam.Keys) (n store.Name, p *Provider, err error) {
	accountID, name, ok := k.Split(arn)
	if !ok {
		return n, nil, invalid("The ARN is not of the form %s.", k.ARN("ACCOUNT", "NAME"))
	}
	p = &Provider{ARN: arn}
	if accountID == q.Who.AccountID() {
		if n, err = s.names.ReadName(q.Context(), store.NameProvider, k.row(accountID, name)); err == nil {
			err = iam.Decode(n, p) // and the ARN is as it was made, in whichever case it was asked for
		}
		if err != nil && !store.Is(err, store.KindNotFound) {
			return n, nil, err
		}
	}
	if err := authorize(q, p.ARN, keys.ResourceTags(p.Tags, "iam")); err != nil {
		return n, nil, err
	}
	if n.Owner != q.Who.CanonicalID {
		return n, nil, access.Errorf(http.StatusNotFound, "NoSuchEntity", "The account has no provider %s.", arn)
	}
	return n, p, nil
}

// maxTries bounds how often a change starts over because another came between.
const maxTries = 8

// update changes a provider.
func (s *Providers) update(q *access.Request, k Kind, arn string, keys iam.Keys, change func(*Provider) error) error {
	for try := 1; ; try++ {
		n, p, err := s.read(q, k, arn, maps.Clone(keys))
		if err == nil {
			err = change(p)
		}
		if err != nil {
			return err
		}
		n.Attrs = iam.Encode(p)
		if _, err = s.names.UpdateName(q.Context(), n); !store.Is(err, store.KindConflict) || try == maxTries {
			return err
		}
	}
}

func (s *Providers) remove(q *access.Request, k Kind, arn string) error {
	n, _, err := s.read(q, k, arn, iam.Keys{})
	if err != nil {
		return err
	}
	return s.names.DeleteName(q.Context(), n.Kind, n.Name, n.Gen)
}
