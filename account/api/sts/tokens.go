package sts

import (
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/api/federation"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/store"
)

type tokenInput struct {
	DurationSeconds *int `valid:"min=900,max=129600"`
}

// lasts returns how long the credentials of a caller will. Those of a root are cut to an hour.
func (in tokenInput) lasts(who *iam.Identity) time.Duration {
	d := seconds(in.DurationSeconds, 12*time.Hour)
	if who.Principal == nil {
		return min(d, time.Hour)
	}
	return d
}

// longTerm keeps temporary credentials from prolonging themselves.
func longTerm(q *access.Request) error {
	if q.Who.Session != nil {
		return denied("Cannot call %s with session credentials", q.Operation)
	}
	return nil
}

type sessionTokenInput struct {
	tokenInput
	mfa
}

// getSessionToken needs no permission: it gives nothing that the caller does not have.
func (s *service) getSessionToken(q *access.Request, in *sessionTokenInput) (*issued, error) {
	if err := longTerm(q); err != nil {
		return nil, err
	}
	session := &iam.Session{Issued: q.Origin.Time}
	if err := s.checkCode(q, session, in.mfa); err != nil {
		return nil, err
	}
	out, _, err := s.issue(q.Context(), q.Who, session, in.lasts(q.Who))
	return &out, err
}

type federationTokenInput struct {
	tokenInput
	limits
	Name string           `valid:"required,min=2,max=32" pattern:"[\\w+=,.@-]*"`
	Tags []federation.Tag `valid:"max=50"`
}

type federatedUser struct {
	Arn             string
	FederatedUserID string `query:"FederatedUserId"`
}

type federationTokenOutput struct {
	issued
	FederatedUser federatedUser
}

func (s *service) getFederationToken(q *access.Request, in *federationTokenInput) (*federationTokenOutput, error) {
	if err := longTerm(q); err != nil {
		return nil, err
	}
	if q.Who.KeyHasPolicy() {
		return nil, denied("Cannot call %s with an access key that has its own policy. Use GetSessionToken or another key.", q.Operation)
	}
	session, err := labels{RoleSessionName: in.Name, Tags: in.Tags}.session(q.Origin.Time)
	if err != nil {
		return nil, err
	}
	request := iam.Request{
		Action: "sts:GetFederationToken", Resource: "arn:aws:sts::" + q.Who.AccountID() + ":federated-user/" + in.Name,
		Keys: iam.Keys{}.RequestTags(session.Tags),
	}
	if err = q.Authorize(request); err == nil && len(in.Tags) > 0 {
		request.Action = "sts:TagSession"
		err = q.Authorize(request)
	}
	if err == nil {
		err = s.limit(q.Context(), session, q.Who.AccountID(), in.limits)
	}
	if err != nil {
		return nil, err
	}
	out, who, err := s.issue(q.Context(), q.Who, session, in.lasts(q.Who))
	return &federationTokenOutput{out, federatedUser{who.ARN(), who.UserID()}}, err
}

type callerIdentity struct {
	Arn     string
	UserID  string `query:"UserId"`
	Account string
}

// getCallerIdentity cannot be denied: a denial would tell as much.
func (*service) getCallerIdentity(q *access.Request, _ *query.None) (*callerIdentity, error) {
	return &callerIdentity{q.Who.ARN(), q.Who.UserID(), q.Who.AccountID()}, nil
}

type accessKeyInput struct {
	AccessKeyID string `query:"AccessKeyId" valid:"required,min=16,max=128"`
}

type accessKeyInfo struct{ Account string }

// getAccessKeyInfo tells of other accounts' keys only the cluster's root. Temporary keys are not
// stored, so of them it knows the caller's own.
func (s *service) getAccessKeyInfo(q *access.Request, in *accessKeyInput) (*accessKeyInfo, error) {
	if q.Who.Session != nil && q.Who.Session.Name == "" {
		return nil, longTerm(q)
	}
	if err := q.Authorize(iam.Request{Action: "sts:GetAccessKeyInfo", Resource: "*"}); err != nil {
		return nil, err
	}
	if in.AccessKeyID == q.Who.AccessKey {
		return &accessKeyInfo{q.Who.AccountID()}, nil
	}
	n, err := s.names.Lookup(q.Context(), store.NameAccessKey, in.AccessKeyID)
	if store.Is(err, store.KindNotFound) || err == nil && n.Owner != q.Who.DisplayName && !q.Who.Root() {
		return nil, bad("ValidationError", "Access key ID is not valid.")
	} else if err != nil {
		return nil, err
	}
	account, err := s.iam.Find(q.Context(), n.Owner)
	return &accessKeyInfo{iam.AccountID(account.CanonicalID)}, err
}
