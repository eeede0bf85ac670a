package iam

import (
	"context"

	"github.com/cairn-storage/cairn/account/iam/policy"
)

// MayIn reports whether the caller's own policies allow an action that has no resource in the account
// of a canonical id. It is for callers who reach every account.
func (i *Identity) MayIn(owner, action string, from *Origin) bool {
	return i.Decide(&Request{Action: action, Resource: "*", Owner: owner, Granted: policy.AllowAccount, Origin: from}).Allowed()
}

// OpenAccounts returns the numbers of the accounts in which [Identity.MayIn] allows an action, or nil
// if the policies exclude no account, not even one that was removed.
func (s *Service) OpenAccounts(ctx context.Context, who *Identity, action string, from *Origin) (map[string]bool, error) {
	accounts, err := s.Accounts(ctx)
	if err != nil {
		return nil, err
	}
	open := map[string]bool{}
	for _, a := range accounts {
		if who.MayIn(a.CanonicalID, action, from) {
			open[AccountID(a.CanonicalID)] = true
		}
	}
	inOwn := who.Decide(&Request{Action: action, Resource: "*", Owner: who.CanonicalID, Every: true, Origin: from})
	inAny := who.Decide(&Request{Action: action, Resource: "*", Every: true, Origin: from})
	if len(open) == len(accounts) && inAny.Allowed() == inOwn.Allowed() {
		return nil, nil
	}
	return open, nil
}
