package iam

import (
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/store"
)

// Request asks whether a caller may do one action to one resource.
type Request struct {
	Action   string // such as "s3:GetObject"
	Resource string // an ARN, or "*"
	Owner    string // the canonical id of the resource's account; empty: the caller's
	// Every says that the action is done to every resource that Resource matches; see [policy.Set].
	// Without an Owner they may be of any account. A bucket is listed with every prefix.
	Every bool

	Policy *policy.Policy // the resource's own, if it has one
	// Granted is what the resource allows in other ways: an ACL or a shared snapshot
	// [policy.AllowAccount], a key's grant to the caller itself [policy.Allow].
	Granted policy.Decision
	// PolicyRules says that the resource must allow even its own account, as keys and roles must.
	PolicyRules bool

	Keys   policy.Context // the service's condition keys; may be nil
	Origin *Origin        // may be nil
}

// Layer is a kind of policy that has a say in a request.
type Layer string

// The layers, in the words of AWS's messages.
const (
	LayerResource Layer = "resource-based policy"
	LayerIdentity Layer = "identity-based policy"
	LayerBoundary Layer = "permissions boundary"
	LayerSession  Layer = "session policy"
	// LayerCredentials is no policy, but what temporary credentials can never do.
	LayerCredentials Layer = "temporary credential of this kind"
)

// Verdict is the answer to a [Request].
type Verdict struct {
	// Decision is [policy.Allow], [policy.Deny] for an explicit one, or [policy.Silent].
	Decision policy.Decision
	By       Layer // which allowed, denied, or failed to allow
}

// Allowed reports whether the request may go on.
func (v Verdict) Allowed() bool { return v.Decision == policy.Allow }

// Decide answers a request, without I/O. The first of these steps that applies decides:
//
//  1. An explicit Deny in any policy denies.
//  2. The anonymous and services may what the resource allows them.
//  3. Within its account, a resource that allows the user or the session itself allows; one that
//     allows the session's role does if boundary and session policies do too.
//  4. A resource of another account, and one whose policy rules, must allow the caller or its account.
//  5. The root of an account may. For all others a policy of their own must allow, and so must
//     their boundary and a policy of their session, if they have such.
//
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_policies_evaluation-logic.html
func (i *Identity) Decide(r *Request) Verdict {
	if v := i.askOperator(r); !v.Allowed() {
		return v
	}
	resource := r.Granted
	var p *Principal
	if i != nil {
		p = i.Principal
	}
	own, boundary, session := policy.Allow, policy.Allow, policy.Allow
	if r.Policy != nil || p != nil {
		q := i.question(r)
		if r.Policy != nil {
			resource = max(resource, r.Policy.Evaluate(q))
		}
		if p != nil {
			own, boundary, session = evaluate(p.Policies, q), limit(p.Boundary, q), limit(p.SessionPolicies, q)
		}
	}
	says := [...]Verdict{{resource, LayerResource}, {own, LayerIdentity}, {boundary, LayerBoundary}, {session, LayerSession}}
	for _, v := range says {
		if v.Decision == policy.Deny {
			return v
		}
	}
	return i.combine(r, says)
}

// combine is Decide from step 2 on. says has the resource, the identity and the two limits.
func (i *Identity) combine(r *Request, says [4]Verdict) Verdict {
	resource := says[0].Decision
	if i == nil || i.Service != nil {
		if resource == policy.Silent {
			return says[0]
		}
		return Verdict{policy.Allow, LayerResource}
	}
	home := r.Owner == "" || r.Owner == i.CanonicalID
	by, needed := LayerIdentity, says[1:]
	switch {
	case i.Session != nil && !i.sessionMay(r.Action):
		return Verdict{policy.Silent, LayerCredentials}
	case says[3].Decision == policy.Silent && i.KeyHasPolicy() && strings.HasPrefix(r.Action, "sts:"):
		return says[3] // a role that trusts the user is no way out of the key's policy
	case home && resource == policy.Allow:
		return says[0]
	case home && resource == policy.AllowRole:
		by, needed = LayerResource, says[2:]
	case resource == policy.Silent && (!home || r.PolicyRules):
		return says[0]
	}
	for _, v := range needed {
		if v.Decision == policy.Silent {
			return v
		}
	}
	return Verdict{policy.Allow, by}
}

// sessionMay keeps temporary credentials from making lasting ones that their parent did not mean.
// Source: https://docs.aws.amazon.com/IAM/latest/UserGuide/id_credentials_sts-comparison.html
func (i *Identity) sessionMay(action string) bool {
	service, _, _ := strings.Cut(action, ":")
	switch {
	case i.Session.Name == "":
		return service != "iam" || !i.Session.MFA.IsZero() || action == "iam:PassRole"
	case i.Principal.Type == TypeFederatedUser:
		return service != "iam" && service != "sts"
	}
	return true
}

func (i *Identity) question(r *Request) *policy.Request {
	var q policy.Request
	if r.Policy != nil {
		q = i.Names()
	}
	q.Action, q.Resource, q.Context = r.Action, r.Resource, i.Keys(r)
	if r.Every {
		q.Set = r.set()
	}
	return &q
}

func evaluate(policies []Source, q *policy.Request) (d policy.Decision) {
	for _, s := range policies {
		if d = max(d, s.Policy.Evaluate(q)); d == policy.Deny {
			break
		}
	}
	return d
}

func limit(policies []Source, q *policy.Request) policy.Decision {
	if policies == nil {
		return policy.Allow
	}
	return evaluate(policies, q)
}

// ReasonUnauthorized marks the error of [Identity.Authorize]; its cause is a sentence for the caller.
const ReasonUnauthorized = "unauthorized"

// Authorize is Decide with an error of [store.KindDenied] for all that is not allowed.
func (i *Identity) Authorize(r *Request) error {
	v := i.Decide(r)
	if v.Allowed() {
		return nil
	}
	return &store.Error{Op: "authorize", Kind: store.KindDenied, Reason: ReasonUnauthorized, Err: refusal(i.Sentence(r, v))}
}

type refusal string

func (r refusal) Error() string { return string(r) }

// Sentence says what a verdict is, as AWS does.
func (i *Identity) Sentence(r *Request, v Verdict) string {
	const form = "User: %s is %s to perform: %s on resource: %s %s"
	if !i.askOperator(r).Allowed() {
		return i.operator.Sentence(r, v)
	}
	own := v.Allowed() && v.By == LayerIdentity
	abroad := own && r.Owner != "" && r.Owner != i.CanonicalID
	switch {
	case abroad && i.Principal == nil:
		return fmt.Sprintf(form, i.ARN(), "authorized", r.Action, r.Resource, "by "+LayerResource.withArticle())
	case abroad:
		return fmt.Sprintf(form, i.ARN(), "authorized", r.Action, r.Resource, "by "+v.By.withArticle()+" and "+LayerResource.withArticle())
	case own && i.Principal == nil:
		return fmt.Sprintf(form, i.ARN(), "authorized", r.Action, r.Resource, "as the root of its account")
	case v.Allowed():
		return fmt.Sprintf(form, i.ARN(), "authorized", r.Action, r.Resource, "by "+v.By.withArticle())
	case v.Decision == policy.Deny:
		return fmt.Sprintf(form, i.ARN(), "not authorized", r.Action, r.Resource, "with an explicit deny in "+v.By.withArticle())
	}
	return fmt.Sprintf(form, i.ARN(), "not authorized", r.Action, r.Resource, "because no "+string(v.By)+" allows the "+r.Action+" action")
}

func (l Layer) withArticle() string {
	if l == LayerIdentity {
		return "an " + string(l)
	}
	return "a " + string(l)
}
