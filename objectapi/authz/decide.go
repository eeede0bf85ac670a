package authz

import (
	"cmp"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/objectapi/acl"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

// Decide answers the question by the steps in the package comment.
func (q *Question) Decide() (Answer, error) {
	q.prepare()
	switch {
	case q.is(managesRules) && Owns(q.Caller, q.Bucket):
		q.verdict.Decision, q.rule = policy.Allow, "The root of the bucket's account may always read, replace and delete its policy"
		return Allowed, nil
	case q.Caller == nil && changesSettings(q.Action):
		q.rule = "An anonymous caller can never change a bucket's settings"
		return Denied, nil
	case q.is(billed) && Pays(q.Caller, q.Bucket) && (q.Caller == nil || !q.AcceptsCharge()):
		q.rule = "The requester pays: a request from outside the account must be signed and have x-amz-request-payer"
		return Denied, nil
	}
	p, err := PolicyOf(q.Bucket)
	if err != nil {
		return Denied, err
	}
	if p != nil && !q.WithoutPolicy {
		q.asked.Policy = p.compiled
	}
	answer := q.askIAM()
	if answer == Denied && q.Action == GetForReplication {
		answer = q.askAsPlainRead()
	}
	if q.err != nil {
		return Denied, q.err
	}
	return answer, nil
}

// prepare finds how the action is decided, and what IAM is asked.
func (q *Question) prepare() {
	q.action = actions[q.Action]
	if q.New && q.is(creates) {
		q.action.bucket, q.action.object = acl.Write, 0
	}
	if q.Version != "" && q.Action == DeleteObject {
		q.action.bucket = 0 // no ACL lets another destroy a version
	}
	q.asked = iam.Request{Action: q.Action, Resource: q.Resource, Owner: q.Bucket.Owner, Every: q.Every, Keys: q, Origin: q.Origin}
	if q.Version != "" {
		q.asked.Action = cmp.Or(q.action.versioned, q.Action)
	}
	switch {
	case q.Key != "":
		q.asked.Resource = ARNPrefix + q.Bucket.Name + "/" + q.Key
	case q.Resource == "":
		q.asked.Resource = q.Bucket.ARN()
	}
	if InAccount(q.Caller, q.Bucket) {
		q.asked.Owner = q.Caller.CanonicalID // which differs in a directory
	}
}

func (q *Question) ask() policy.Decision {
	q.verdict = q.who().Decide(&q.asked)
	return q.verdict.Decision
}

// askIAM is steps 3 to 5. Its answer is void if q.err is set.
func (q *Question) askIAM() Answer {
	if q.evadesDeny() || q.ask() == policy.Deny {
		return Denied
	}
	var rec *machine.Record
	if q.action.object != 0 && HasACLs(q.Bucket) {
		rec = fact(q, q.Facts.Object)
	}
	answer := Allowed
	switch {
	case rec != nil && OwnerOf(q.Bucket, rec.Owner) != q.Bucket.Owner:
		answer, q.asked.Owner = AllowedByACL, rec.Owner
		q.askWithoutPolicy("Another account owns the object, so the bucket's policy can only deny.")
	case q.restricted():
		q.askWithoutPolicy("The bucket's policy is public and RestrictPublicBuckets is on, so it allows nothing to other accounts.")
	}
	if q.verdict == (iam.Verdict{Decision: policy.Silent, By: iam.LayerResource}) {
		if answer = q.granted(rec); answer != Denied {
			q.asked.Granted = policy.AllowAccount
			q.ask()
		}
	}
	if !q.verdict.Allowed() {
		return Denied
	}
	return answer
}

// evadesDeny reports whether a replica would be denied as an ordinary write. Anybody can call his
// write a replica; only the owner and the account's own replication are believed.
func (q *Question) evadesDeny() bool {
	ordinary := operations[q.Operation]
	if !q.is(replicates) || ordinary == nil || Owns(q.Caller, q.Bucket) || q.InProcess && InAccount(q.Caller, q.Bucket) {
		return false
	}
	replica := q.asked.Action
	if q.asked.Action = ordinary[0]; q.Version != "" {
		q.asked.Action = cmp.Or(actions[ordinary[0]].versioned, ordinary[0])
	}
	if q.ask() == policy.Deny {
		return true
	}
	q.asked.Action = replica
	return false
}

func (q *Question) askWithoutPolicy(why string) {
	q.asked.Policy, q.notes = nil, append(q.notes, why)
	q.ask()
}

func (q *Question) restricted() bool {
	p := q.asked.Policy
	return p != nil && p.Public() && q.service() == nil && !InAccount(q.Caller, q.Bucket) && fact(q, q.Facts.Block).RestrictPublicBuckets
}

// granted returns how the caller's account is allowed without a policy. rec is the object, if its
// ACL decides.
func (q *Question) granted(rec *machine.Record) Answer {
	switch {
	case rec != nil:
		return q.askACL(rec.ACL, OwnerOf(q.Bucket, rec.Owner), q.action.object)
	case q.action.bucket != 0 && HasACLs(q.Bucket):
		return q.askACL(q.Bucket.Doc(bucket.FieldACL), q.Bucket.Owner, q.action.bucket)
	case q.is(ofInitiator) && q.Caller != nil && (q.Bucket.Has(bucket.FieldPolicy) || HasACLs(q.Bucket)):
		if u := fact(q, q.Facts.Upload); u != nil && InitiatorOf(u) == initiator(q.Caller) {
			return Allowed
		}
	}
	return Denied
}

func (q *Question) askACL(stored []byte, owner string, p acl.Permission) Answer {
	list := fact(q, func() (acl.List, error) { return acl.Decode(stored, owner) })
	self, public := acl.Grantee{}, []acl.Grantee{{Group: acl.AllUsers}}
	if q.Caller != nil {
		self.ID, public = q.Caller.CanonicalID, append(public, acl.Grantee{Group: acl.AuthenticatedUsers})
	}
	if s := q.service(); s != nil && s.Principal == iam.LoggingService && s.SourceOwner == q.Bucket.Owner {
		self.Group = acl.LogDelivery // an ACL has no conditions, so it admits the owner's logs only
	}
	switch {
	case list.Grants(p, self):
		q.notes = append(q.notes, "An ACL allows the caller's account.")
	case !list.Grants(p, public...):
		return Denied
	case fact(q, q.Facts.Block).IgnorePublicAcls:
		q.notes = append(q.notes, "An ACL allows everybody, but IgnorePublicAcls is on.")
		return Denied
	default:
		q.notes = append(q.notes, "An ACL allows everybody.")
	}
	return AllowedByACL
}
