package iam

import (
	"context"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/store"
)

// PassRole checks that a caller may have a service work as a role of the caller's account.
// Errors: [store.KindDenied] with [ReasonUnauthorized]; [store.KindNotFound] if the account has
// no such role, which is told only to who could pass it.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/id_roles_use_passrole.html
func (s *Service) PassRole(ctx context.Context, who *Identity, from *Origin, roleARN string, to ServiceCall) error {
	role, absent := s.roleOf(ctx, who.CanonicalID, roleARN)
	keys := Keys{}.Set("iam:PassedToService", to.Principal).Set("iam:AssociatedResourceArn", to.SourceARN)
	switch {
	case absent == nil:
		roleARN = role.Principal.IssuerARN // another spelling must not get past a Deny
		keys.ResourceTags(role.Principal.Tags, "iam")
	case !store.Is(absent, store.KindNotFound):
		return absent
	}
	if err := who.Authorize(&Request{Action: "iam:PassRole", Resource: roleARN, Keys: keys, Origin: from}); err != nil {
		return err
	}
	return absent
}

// roleOf is [Service.ByARN] for the roles of one account.
func (s *Service) roleOf(ctx context.Context, canonicalID, arn string) (*Identity, error) {
	if account, kind, _, _ := SplitARN(arn); kind != "role" || account != AccountID(canonicalID) {
		return nil, gone(arn)
	}
	return s.ByARN(ctx, arn)
}

// AssumeAsService returns a session of a role of the account that a service works for. Like every
// identity it is for one request, so that a change of the role is in force at once.
// Errors: [store.KindNotFound]; [store.KindDenied] with [ReasonUnauthorized] if the role does not
// trust the service.
func (s *Service) AssumeAsService(ctx context.Context, call ServiceCall, from *Origin, roleARN, sessionName string) (*Identity, error) {
	role, err := s.roleOf(ctx, call.SourceOwner, roleARN)
	if err != nil {
		return nil, err
	}
	r, err := s.TrustRequest(ctx, role)
	if err != nil {
		return nil, err
	}
	if r.Origin = from; !call.Identity().Decide(r).Allowed() {
		why := fmt.Sprintf("The trust policy of %s does not allow sts:AssumeRole to the service %s", r.Resource, call.Principal)
		return nil, &store.Error{Op: "assume role", Kind: store.KindDenied, Reason: ReasonUnauthorized, Err: refusal(why)}
	}
	return s.Enter(ctx, role, sessionName, from.Time)
}

// Enter returns a session, without credentials, of a role as [Service.ByARN] gives it. Nothing is
// asked of its trust policy.
func (s *Service) Enter(ctx context.Context, role *Identity, sessionName string, now time.Time) (*Identity, error) {
	r := role.Reference()
	r.Session = &Session{Name: sessionName, Issued: now, Expires: now.Add(time.Hour)}
	return s.Resolve(ctx, r, now)
}

// RoleARN returns the ARN, with its path, of an account's role. Error: [store.KindNotFound].
func (s *Service) RoleARN(ctx context.Context, accountID, name string) (string, error) {
	h, err := s.roles.lookup(ctx, s.names, RowName(accountID, name))
	if err != nil {
		return "", err
	}
	return h.arn, nil
}

// RoleARNs returns those of the roles of the account of a canonical id; "" is all accounts.
func (s *Service) RoleARNs(ctx context.Context, owner string) (arns []string, err error) {
	err = s.each(ctx, store.NameRole, owner, func(n store.Name) error {
		h, err := s.roles.of(n)
		if err == nil {
			arns = append(arns, h.arn)
		}
		return err
	})
	return arns, err
}

// TrustRequest returns the request to assume a role, which is as [Service.ByARN] gives it.
func (s *Service) TrustRequest(ctx context.Context, role *Identity) (*Request, error) {
	p := role.Principal
	trust, err := s.trusts.lookup(ctx, s.names, RowName(role.AccountID(), p.Issuer.Name))
	return &Request{
		Action: "sts:AssumeRole", Resource: p.IssuerARN, Owner: role.CanonicalID, Policy: trust, PolicyRules: true,
		Keys: Keys{}.ResourceTags(p.Tags, "iam"),
	}, err
}

func prepareTrust(n store.Name) (*policy.Policy, error) {
	var r Role
	if err := Decode(n, &r); err != nil {
		return nil, err
	}
	return r.Trust.Compile(policy.OfTrust)
}
