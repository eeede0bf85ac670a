package iam

import (
	"cmp"

	"github.com/cairn-storage/cairn/account/iam/policy"
)

// OperatedBy returns the identity as a principal of another account uses it. A request must be
// allowed both to the identity and by the operator's own policies. The policies of resources see
// only the identity, and its [Reference] does not keep the operator.
func (i *Identity) OperatedBy(operator *Identity) *Identity {
	operated := *i
	operated.operator = operator
	return &operated
}

// askOperator returns what the operator's own policies say to a request. Without an operator it allows.
func (i *Identity) askOperator(r *Request) Verdict {
	if i == nil || i.operator == nil {
		return Verdict{policy.Allow, LayerIdentity}
	}
	q := *r
	q.Owner = cmp.Or(r.Owner, i.CanonicalID)
	q.Policy = nil
	q.Granted = policy.AllowAccount
	return i.operator.Decide(&q)
}
