package s3api

import (
	"net/http"
	"slices"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
)

// Operator is the real caller of a request that the admin API forwards. Who or Token is set.
type Operator struct {
	Who   *iam.Identity // who signed the call
	Token *audit.Caller // the holder of a token, who has no policies
	Route string        // of the admin API
}

// Forward is [Gateway.Transport] for an operator's requests. Each action that a request needs must
// be allowed both to who and to the operator, and the audit names the operator.
func (g *Gateway) Forward(who *iam.Identity, operator Operator) http.RoundTripper {
	return &transport{g: g, who: who, operator: &operator, operated: who.OperatedBy(operator.Who)}
}

// operator returns nil unless the request comes from [Gateway.Forward].
func (q *request) operator() *Operator {
	if t, ok := q.ctx().Value(callerKey{}).(*transport); ok {
		return t.operator
	}
	return nil
}

// limitedBy returns the operator if it has policies that hold in addition to the caller's, or else nil.
func (q *request) limitedBy() *iam.Identity {
	o := q.operator()
	if o == nil || o.Who == nil || o.Who.Principal == nil || q.who != nil && o.Who == q.who.Identity {
		return nil
	}
	return o.Who
}

// operatedCaller returns in whose name other services, such as KMS, are asked. It is nil unless the
// request is limited by an operator.
func (q *request) operatedCaller() *iam.Identity {
	operator := q.limitedBy()
	if operator == nil || operator.CanonicalID == q.owner() {
		return operator
	}
	return q.ctx().Value(callerKey{}).(*transport).operated
}

// unrestricted reports that every action of the request in a bucket is allowed.
func (q *request) unrestricted(b *bucket.Bucket) bool {
	return authz.Unrestricted(q.who, b) && q.limitedBy() == nil
}

// decideForOperator asks again, for the operator, a question that the caller was allowed. It changes
// the question's caller, so that its sentence explains a denial.
func (s *subject) decideForOperator(question *authz.Question, operator *iam.Identity) (authz.Answer, error) {
	question.Caller = &sigv4.Caller{Identity: operator, Payload: sigv4.Unsigned}
	if operator.CanonicalID == s.in.b.Owner || operator.CanonicalID == s.q.owner() {
		return question.Decide()
	}
	// To another account's bucket policy, the caller is the root user as which the operator acts.
	return question.DecideByCallerPolicies()
}

// markForwarded makes the record of an operator's call one of the admin API, and gives a copy to the
// account in which the operator acts.
func (q *request) markForwarded(c *audit.Call) {
	o := q.operator()
	if o == nil {
		return
	}
	c.Additional = audit.AdminCall{Via: audit.Admin, Route: o.Route}
	as := q.ownCaller()
	if !slices.ContainsFunc(c.Resources, func(r audit.Resource) bool { return r.Account == as.AccountID() }) {
		c.Touch(iam.RootARN(as.AccountID()), as.CanonicalID)
	}
}

// inProcess is [authz.Request.InProcess]. A write that an operator calls a replica counts as coming
// from outside, so that a denial of the ordinary write holds.
func (q *request) inProcess() bool {
	return q.ownCaller() != nil && (q.operator() == nil || q.origin == nil)
}
