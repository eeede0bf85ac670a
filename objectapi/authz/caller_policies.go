package authz

import "github.com/cairn-storage/cairn/account/iam/policy"

// DecideByCallerPolicies answers the question as if the bucket allowed everything to the caller's account.
func (q *Question) DecideByCallerPolicies() (Answer, error) {
	q.prepare()
	q.asked.Granted = policy.AllowAccount
	if q.evadesDeny() || q.ask() != policy.Allow || q.err != nil {
		return Denied, q.err
	}
	return Allowed, nil
}
