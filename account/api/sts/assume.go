package sts

import (
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

type assumeRoleInput struct {
	roleInput
	labels
	mfa
	ExternalID string `query:"ExternalId" valid:"min=2,max=1224" pattern:"[\\w+=,.@:/-]*"`

	ProvidedContexts []struct{} // rejected
}

func (s *service) assumeRole(q *access.Request, in *assumeRoleInput) (*assumed, error) {
	if q.Who.Principal == nil {
		return nil, denied("Roles may not be assumed by root accounts.")
	}
	if len(in.ProvidedContexts) > 0 {
		return nil, bad("ValidationError", "Cairn does not support ProvidedContexts. Omit it.")
	}
	grantor, err := s.confirmCaller(q)
	if err != nil {
		return nil, err
	}
	session, err := in.session(q.Origin.Time)
	if err == nil && q.Who.Session != nil {
		err = inherit(session, q.Who.Session)
	}
	if err == nil {
		err = s.checkCode(q, session, in.mfa)
	}
	if err != nil {
		return nil, err
	}
	session.Grantor = grantor
	r, err := s.allowing(q, in, session)
	if err != nil {
		return nil, err
	}
	if q.Who.Principal.Type == iam.TypeAssumedRole && seconds(in.DurationSeconds, 0) > time.Hour {
		return nil, bad("ValidationError", "The requested DurationSeconds exceeds the 1 hour session limit for roles assumed by role chaining.")
	}
	out, err := s.assume(q.Context(), r, session, in.roleInput, time.Time{})
	return &out, err
}

// inherit gives a session what the one that asks for it cannot shed.
func inherit(session, parent *iam.Session) error {
	if parent.SourceIdentity != "" {
		if session.SourceIdentity != "" && session.SourceIdentity != parent.SourceIdentity {
			return bad("ValidationError", "The source identity is already set for this assume role session.")
		}
		session.SourceIdentity = parent.SourceIdentity
	}
	for _, key := range parent.Transitive {
		if _, ok := tagNamed(session.Tags, key); ok {
			return bad("InvalidParameterValue", "The tag %s can't be set because it conflicts with a transitive tag key from the calling session.", key)
		}
		session.Tags[key], session.Transitive = parent.Tags[key], append(session.Transitive, key)
	}
	session.MFA = parent.MFA
	return nil
}

// allowing returns the role, if its trust policy and the caller's own policies allow the session.
// Of a role in another account, a refusal is the same whether it exists or not.
func (s *service) allowing(q *access.Request, in *assumeRoleInput, session *iam.Session) (*role, error) {
	refusal := func(action string) error {
		return denied("User: %s is not authorized to perform: %s on resource: %s", q.Who.ARN(), action, in.RoleArn)
	}
	r, err := s.findRole(q.Context(), in.RoleArn)
	if store.Is(err, store.KindNotFound) {
		return nil, refusal("sts:AssumeRole")
	} else if err != nil {
		return nil, err
	}
	keys := iam.Keys{}.Set("sts:ExternalId", in.ExternalID)
	if in.TokenCode != "" {
		keys.Set("aws:MultiFactorAuthPresent", "true").Set("aws:MultiFactorAuthAge", "0")
	}
	for _, request := range r.requests(q, in.roleInput, session, keys) {
		if err := q.Authorize(request); err != nil && request.Owner != q.Who.CanonicalID {
			return nil, refusal(request.Action)
		} else if err != nil {
			return nil, err
		}
	}
	return r, nil
}
