package sts

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/store"
)

// roleInput is what all ways to assume a role take.
type roleInput struct {
	RoleArn         string `valid:"required,min=20,max=2048"`
	DurationSeconds *int   `valid:"min=900,max=43200"`
	limits
}

func (in roleInput) lasts() time.Duration { return seconds(in.DurationSeconds, time.Hour) }

// assumed is what all of them answer.
type assumed struct {
	issued
	AssumedRoleUser struct {
		Arn           string
		AssumedRoleID string `query:"AssumedRoleId"`
	}
	SourceIdentity string
}

// role is one that somebody wants to assume.
type role struct {
	iam.Role
	who   *iam.Identity
	trust *policy.Policy
}

// findRole returns [store.KindNotFound] for an ARN that is no role's.
func (s *service) findRole(ctx context.Context, arn string) (r *role, err error) {
	accountID, _, name, _ := iam.SplitARN(arn)
	r = &role{}
	if r.who, err = s.iam.ByARN(ctx, arn); err != nil {
		return nil, err
	}
	n, err := s.names.Lookup(ctx, store.NameRole, iam.RowName(accountID, name))
	if err == nil {
		err = iam.Decode(n, &r.Role)
	}
	if err != nil {
		return nil, err
	}
	if r.who.Reference().ID != r.ID { // a user or root of that name, or the role was made anew this moment
		return nil, &store.Error{Op: "find role", Kind: store.KindNotFound, Resource: arn}
	}
	r.trust, err = r.Trust.Compile(policy.OfTrust)
	return r, err
}

// requests returns all that must be allowed for a session of the role. keys are the operation's own.
func (r *role) requests(q *access.Request, in roleInput, session *iam.Session, keys iam.Keys) (all []iam.Request) {
	keys = maps.Clone(keys).RequestTags(session.Tags).ResourceTags(r.Tags, "iam").Set("sts:RoleSessionName", session.Name).
		Set("sts:SourceIdentity", session.SourceIdentity).Set("sts:TransitiveTagKeys", session.Transitive...)
	keys.Set("sts:DurationSeconds", strconv.Itoa(int(in.lasts().Seconds())))
	actions := []string{"sts:" + q.Operation}
	if len(session.Tags) > 0 {
		actions = append(actions, "sts:TagSession")
	}
	if session.SourceIdentity != "" {
		actions = append(actions, "sts:SetSourceIdentity")
	}
	for _, action := range actions {
		all = append(all, iam.Request{
			Action: action, Resource: r.who.ARN(), Owner: r.who.CanonicalID, Policy: r.trust, PolicyRules: true, Keys: keys, Origin: q.Origin,
		})
	}
	return all
}

// assume issues a session that is allowed. It lasts as the caller asks, and at most until end, if that
// is not zero.
func (s *service) assume(ctx context.Context, r *role, session *iam.Session, in roleInput, end time.Time) (out assumed, err error) {
	lasts := in.lasts()
	if lasts > r.MaxSession {
		return out, bad("ValidationError", "The requested DurationSeconds exceeds the MaxSessionDuration set for this role.")
	}
	if !end.IsZero() {
		lasts = min(lasts, end.Sub(session.Issued))
	}
	if err := s.limit(ctx, session, r.who.AccountID(), in.limits); err != nil {
		return out, err
	}
	var who *iam.Identity
	if out.issued, who, err = s.issue(ctx, r.who, session, lasts); err == nil {
		out.AssumedRoleUser.Arn, out.AssumedRoleUser.AssumedRoleID, out.SourceIdentity = who.ARN(), who.UserID(), session.SourceIdentity
	}
	return out, err
}

// trusting returns a role whose trust policy allows a session that a provider vouches for.
func (s *service) trusting(q *access.Request, in roleInput, session *iam.Session, keys iam.Keys) (*role, error) {
	r, err := s.findRole(q.Context(), in.RoleArn)
	if store.Is(err, store.KindNotFound) {
		return nil, denied("Not authorized to perform sts:%s", q.Operation)
	} else if err != nil {
		return nil, err
	}
	q.Call.Touch(r.who.ARN(), r.who.CanonicalID) // the caller has no account: the record is for the role's
	for _, request := range r.requests(q, in, session, maps.Clone(keys).Set("aws:FederatedProvider", session.Provider)) {
		if !r.trusts(session.Provider, &request) {
			return nil, denied("Not authorized to perform %s", request.Action)
		}
	}
	return r, nil
}

// trusts needs an Allow that names the provider. One for everybody is meant for those who can sign
// a request, not for all who can get a token from a public issuer.
func (r *role) trusts(providerARN string, request *iam.Request) bool {
	provider := policy.Principal{Type: policy.Federated, Name: providerARN}
	var nobody *iam.Identity
	question := &policy.Request{Principals: []policy.Principal{provider}, Action: request.Action, Resource: request.Resource, Context: nobody.Keys(request)}
	_, issuer, isOIDC := strings.Cut(providerARN, ":oidc-provider/")
	if isOIDC { // AWS also names some issuers bare, such as accounts.google.com, and a Deny may do so
		question.Principals = append(question.Principals, policy.Principal{Type: policy.Federated, Name: issuer})
	}
	if r.trust.Evaluate(question) != policy.Allow {
		return false
	}
	for i, said := range r.trust.Explain(question) {
		if said.Decision == policy.Allow && slices.Contains(r.trust.Outlines()[i].Principals, provider) {
			return true
		}
	}
	return false
}
