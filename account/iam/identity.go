package iam

import (
	"context"

	"github.com/cairn-storage/cairn/account/iam/policy"
)

// Identity is who makes a request: the root of an account, a user or a session in one, or a
// service of the cluster. A nil *Identity is the anonymous caller.
//
// It has its policies as they were when it was made, and is for one request. What lasts longer
// keeps a [Reference].
type Identity struct {
	CanonicalID string // 64 hex digits: the account, which owns what the caller makes
	DisplayName string // the account's name
	AccessKey   string
	Secret      string

	Principal *Principal   // nil: the account's root, or a service
	Session   *Session     // nil unless the credentials are temporary
	Service   *ServiceCall // nil unless it is a service

	key string // the long-term key that it depends on; empty: none

	operator *Identity // see [Identity.OperatedBy]
}

// PrincipalType is what aws:PrincipalType says of a [Principal].
type PrincipalType string

// The types.
const (
	TypeUser          PrincipalType = "User"
	TypeAssumedRole   PrincipalType = "AssumedRole"
	TypeFederatedUser PrincipalType = "FederatedUser"
)

// Principal is somebody in an account who may only what policies allow.
type Principal struct {
	Type PrincipalType
	ARN  string // of the user or the session
	ID   string // aws:userid
	Tags map[string]string

	// Issuer is the user or role whose policies these are; of a user, itself. A federated user
	// that an account's root made has none.
	Issuer    *Entity
	IssuerARN string

	Policies []Source // of which one must allow
	// Boundary and SessionPolicies limit that, unless they are nil.
	Boundary, SessionPolicies []Source
}

// Root reports whether the identity administers the cluster: it is the root of [RootAccount].
func (i *Identity) Root() bool { return i.DisplayName == RootAccount && i.Principal == nil }

// KeyHasPolicy reports whether the identity is a user whose access key is limited by a policy of its own.
func (i *Identity) KeyHasPolicy() bool {
	return i.Principal != nil && i.Principal.Type == TypeUser && i.Principal.SessionPolicies != nil
}

// AccountID returns the number of the identity's account; "" for a service.
func (i *Identity) AccountID() string {
	if i.Service != nil {
		return ""
	}
	return AccountID(i.CanonicalID)
}

// ARN returns the name that GetCallerIdentity tells; of a service, its principal.
func (i *Identity) ARN() string {
	switch {
	case i == nil:
		return "anonymous"
	case i.Service != nil:
		return i.Service.Principal
	case i.Principal != nil:
		return i.Principal.ARN
	}
	return RootARN(i.AccountID())
}

// UserID returns what aws:userid is.
func (i *Identity) UserID() string {
	switch {
	case i == nil:
		return "anonymous"
	case i.Principal != nil:
		return i.Principal.ID
	}
	return i.AccountID()
}

// Names returns a request of which only the caller's names are filled in. Users and roles go by
// their unique ids, as a [ResourcePolicy] has them.
func (i *Identity) Names() (r policy.Request) {
	switch {
	case i == nil:
		return r
	case i.Service != nil:
		return policy.Request{Principals: []policy.Principal{{Type: policy.Service, Name: i.Service.Principal}}}
	}
	aws := func(name string) []policy.Principal { return []policy.Principal{{Type: policy.AWS, Name: name}} }
	id := i.AccountID()
	account := []policy.Principal{{Type: policy.AWS, Name: id}, {Type: policy.AWS, Name: RootARN(id)}, {Type: policy.CanonicalUser, Name: i.CanonicalID}}
	switch p := i.Principal; {
	case p == nil:
		return policy.Request{Principals: account}
	case p.Type == TypeUser:
		return policy.Request{Principals: aws(p.ID), Account: account}
	case p.Issuer == nil:
		return policy.Request{Principals: aws(p.ARN), Account: account}
	default:
		return policy.Request{Principals: aws(p.ARN), Role: aws(p.Issuer.ID), Account: account}
	}
}

// Caller tells for whom work is done.
type Caller interface {
	Caller() (*Identity, *Origin)
}

type callerKey struct{}

type caller struct {
	who  *Identity
	from *Origin
}

func (c *caller) Caller() (*Identity, *Origin) { return c.who, c.from }

// WithCaller returns a context that says for whom work is done, so that one service can ask
// another in the caller's name.
func WithCaller(ctx context.Context, who *Identity, from *Origin) context.Context {
	return WithLazyCaller(ctx, &caller{who, from})
}

// WithLazyCaller is [WithCaller] for a path on which the caller is seldom asked for.
func WithLazyCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// CallerOf returns what [WithCaller] was given; ok is false for the cluster's own work.
func CallerOf(ctx context.Context) (who *Identity, from *Origin, ok bool) {
	c, ok := ctx.Value(callerKey{}).(Caller)
	if !ok {
		return nil, nil, false
	}
	who, from = c.Caller()
	return who, from, true
}
