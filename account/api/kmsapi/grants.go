package kmsapi

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/store"
)

// maxContext bounds the bytes of an encryption context, which policies look through and the
// audit keeps.
const maxContext = 16 << 10

// granted is a part of the input of an operation that a grant may allow.
type granted struct {
	GrantTokens []string `valid:"max=10" each:"min=1,max=8192"`
}

// use returns a use of the key that the request has named so, if it has.
func (g *granted) use(action, name string, c kms.Context) (kms.Use, error) {
	u := kms.Use{Action: action, Context: c, Tokens: g.GrantTokens, Keys: iam.Keys{}}
	if n, err := kms.ParseName(name); err == nil {
		u.Keys.Set("kms:RequestAlias", n.Alias)
	}
	size := 0
	for name, value := range c {
		size += len(name) + len(value) + 1
	}
	if size > maxContext {
		return u, refuse("ValidationException", "An encryption context can have at most %d bytes.", maxContext)
	}
	for _, token := range g.GrantTokens {
		if _, _, ok := kms.ParseGrantToken(token); !ok {
			return u, errToken
		}
	}
	return u, nil
}

var errToken = refuse("InvalidGrantTokenException", "The grant token is not one that CreateGrant has returned.")

type constraints struct {
	EncryptionContextEquals, EncryptionContextSubset kms.Context `valid:"max=8"`
	SourceArn                                        string
}

type createGrantInput struct {
	ofKey
	granted
	dry
	Name              string      `valid:"max=256" pattern:"[a-zA-Z0-9:/_-]+"`
	GranteePrincipal  string      `valid:"required,max=256"`
	RetiringPrincipal string      `valid:"max=256"`
	Operations        []string    `valid:"required,min=1,max=32"`
	Constraints       constraints `members:"known"`

	RetiringServicePrincipal string
}

// grant returns what is asked for, without its principals, and the condition keys of that.
func (in *createGrantInput) grant(keys iam.Keys) (*kms.Grant, error) {
	c := in.Constraints
	if c.SourceArn != "" || in.RetiringServicePrincipal != "" {
		return nil, refuse("UnsupportedOperationException", "Cairn does not support SourceArn or RetiringServicePrincipal in grants.")
	}
	if slices.ContainsFunc(in.Operations, func(op string) bool { return !slices.Contains(kms.GrantOperations, op) }) {
		return nil, refuse("ValidationException", "A grant of a symmetric key can allow only: %s.", strings.Join(kms.GrantOperations, ", "))
	}
	keys.Set("kms:GranteePrincipal", in.GranteePrincipal).Set("kms:RetiringPrincipal", in.RetiringPrincipal)
	keys.Set("kms:GrantOperations", in.Operations...).Set("kms:GrantIsForAWSResource", "false")
	switch {
	case c.EncryptionContextEquals != nil && c.EncryptionContextSubset != nil:
		return nil, refuse("ValidationException", "A grant has EncryptionContextEquals or EncryptionContextSubset, not both.")
	case c.EncryptionContextEquals != nil:
		keys.Set("kms:GrantConstraintType", "EncryptionContextEquals")
	case c.EncryptionContextSubset != nil:
		keys.Set("kms:GrantConstraintType", "EncryptionContextSubset")
	}
	return &kms.Grant{Name: in.Name, Operations: in.Operations, Equals: c.EncryptionContextEquals, Subset: c.EncryptionContextSubset}, nil
}

type createdGrant struct{ GrantId, GrantToken string }

func (a *api) createGrant(q *access.Request, in *createGrantInput) (*createdGrant, error) {
	u, err := in.use(q.Operation, in.KeyId, nil)
	if err == nil {
		u.Grant, err = in.grant(u.Keys)
	}
	if err != nil {
		return nil, err
	}
	g := *u.Grant
	if u.Context = g.Equals; g.Equals == nil {
		u.Context = g.Subset
	}
	k, err := a.key(q, in.KeyId, u)
	if err != nil {
		return nil, err
	}
	g.Issuer = q.Who.AccountID()
	if g.Grantee, err = a.principal(q, in.GranteePrincipal); err == nil && in.RetiringPrincipal != "" {
		g.Retirer, err = a.principal(q, in.RetiringPrincipal)
	}
	if err = in.stop(err); err != nil {
		return nil, err
	}
	id, err := a.keys.CreateGrant(q.Context(), k.ID, g)
	return &createdGrant{id, kms.GrantToken(k.ID, id)}, err
}

func (a *api) principal(q *access.Request, name string) (kms.Principal, error) {
	p, err := kms.NewPrincipal(q.Context(), a.users, name)
	if store.Is(err, store.KindInvalid) {
		err = refuse("InvalidArnException", "%q is neither a service nor the ARN of an existing account, user, role or session.", name)
	}
	return p, err
}

type revokeInput struct {
	ofKey
	dry
	GrantId string `valid:"required,max=128"`
}

func (a *api) revokeGrant(q *access.Request, in *revokeInput) (*query.None, error) {
	k, err := a.key(q, in.KeyId, kms.Use{Keys: iam.Keys{}.Set("kms:GrantIsForAWSResource", "false")})
	if err != nil {
		return nil, err
	}
	return nil, a.keys.RemoveGrant(q.Context(), k.ID, in.GrantId, func(*kms.Key, *kms.Grant) error { return in.stop(nil) })
}

type retireInput struct {
	dry
	GrantToken string `valid:"max=8192"`
	KeyId      string `valid:"max=2048"`
	GrantId    string `valid:"max=128"`
}

func (a *api) retireGrant(q *access.Request, in *retireInput) (*query.None, error) {
	id, grantID, ok := kms.ParseGrantToken(in.GrantToken)
	if in.GrantToken == "" {
		n, _ := kms.ParseName(in.KeyId)
		if id, grantID = n.ID, in.GrantId; id == "" || grantID == "" {
			return nil, refuse("ValidationException", "Name the grant by GrantToken, or by GrantId and the id or ARN of its key.")
		}
	} else if !ok {
		return nil, errToken
	}
	return nil, a.keys.RemoveGrant(q.Context(), id, grantID, func(k *kms.Key, g *kms.Grant) error {
		return in.stop(q.Authorize(g.Retirement(k.ARN(a.region), q.Who)))
	})
}

type listedGrant struct {
	KeyId, GrantId                                      string
	Name                                                *string
	CreationDate                                        time.Time
	GranteePrincipal, RetiringPrincipal, IssuingAccount string
	Operations                                          []string
	Constraints                                         *constraints
}

type grantList struct {
	Grants []listedGrant
	more
}

// grantsOf lists the grants of keys that are wanted.
func (a *api) grantsOf(keys []kms.Key, p paging, wanted func(*kms.Grant) bool) *grantList {
	out := &grantList{}
	for _, k := range keys {
		for _, g := range k.Grants {
			x := listedGrant{k.ARN(a.region), g.ID, &g.Name, when(g.Created), g.Grantee.Name, g.Retirer.Name, iam.RootARN(g.Issuer), g.Operations, nil}
			if g.Equals != nil || g.Subset != nil {
				x.Constraints = &constraints{EncryptionContextEquals: g.Equals, EncryptionContextSubset: g.Subset}
			}
			if wanted(&g) {
				out.Grants = append(out.Grants, x)
			}
		}
	}
	out.Grants, out.more = page(out.Grants, p, func(g listedGrant) string { return g.GrantId })
	return out
}

type listGrantsInput struct {
	listOfKey
	GrantId, GranteePrincipal string `valid:"max=256"`
}

func (a *api) listGrants(q *access.Request, in *listGrantsInput) (*grantList, error) {
	k, err := a.key(q, in.KeyId, kms.Use{Keys: iam.Keys{}.Set("kms:GrantIsForAWSResource", "false")})
	return a.grantsOf([]kms.Key{k}, in.paging, func(g *kms.Grant) bool {
		return cmp.Or(in.GrantId, g.ID) == g.ID && cmp.Or(in.GranteePrincipal, g.Grantee.Name) == g.Grantee.Name
	}), err
}

type retirableInput struct {
	paging
	RetiringPrincipal string `valid:"required,max=256"`
}

// listRetirableGrants looks at the keys of all accounts, for a principal of the caller's.
func (a *api) listRetirableGrants(q *access.Request, in *retirableInput) (*grantList, error) {
	if err := permit(q); err != nil {
		return nil, err
	}
	if parts := strings.Split(in.RetiringPrincipal, ":"); len(parts) < 6 || parts[4] != q.Who.AccountID() {
		return nil, refuse("InvalidArnException", "The retiring principal must be the ARN of a principal in your account.")
	}
	p, err := a.principal(q, in.RetiringPrincipal)
	if err != nil {
		return nil, err
	}
	keys, err := a.keys.Keys(q.Context(), "")
	return a.grantsOf(keys, in.paging, func(g *kms.Grant) bool { return g.Retirer.Bound == p.Bound }), err
}
