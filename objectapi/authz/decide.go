package authz

import (
	"net/http"
	"time"

	"cairn/iam"
	"cairn/iam/policy"
	"cairn/iam/sigv4"
	"cairn/internal/uri"
	"cairn/objectapi/acl"
	"cairn/objectapi/bucket"
	"cairn/objectapi/machine"
	"cairn/objectapi/s3xml"
)

const arnPrefix = "arn:aws:s3:::"

// Request is what all questions of one request have in common.
type Request struct {
	Caller    *sigv4.Caller // nil: anonymous
	Operation string
	HTTP      *http.Request
	Header    http.Header // HTTP's; of a form, its fields
	Query     uri.Query
	Region    string
	Now       time.Time
	InProcess bool // a worker of the gateway makes it
}

// Facts are what is costly to know. An error ends the decision.
type Facts interface {
	// Object returns the version that the question is about; nil if there is none.
	Object() (*machine.Record, error)
	// Upload returns the multipart upload that the request names; nil if there is none.
	Upload() (*machine.Upload, error)
	// CopiedTags returns the tags of the source of a copy.
	CopiedTags() ([]machine.Pair, error)
	// Document returns the request's body; of a form, its field "tagging".
	Document() ([]byte, error)
	// Block returns the public access block of the bucket and its account together.
	Block() (iam.PublicAccessBlock, error)
}

// Question asks whether the caller may do an action. It is asked once.
type Question struct {
	Request
	Facts   Facts
	Bucket  *bucket.Bucket
	Action  string
	Key     string // "": the bucket itself
	Version string // as the request names it; "": it does not
	// New says that the object is the one which the request makes, not one that is there.
	New bool

	// What a policy asks for is made once, however many statements ask.
	values map[string][]string
	parsed *s3xml.Node

	action action
	err    error // of Facts, while the policy is evaluated
}

// Answer is the result of a decision.
type Answer uint8

// The answers.
const (
	Denied Answer = iota
	Allowed
	AllowedByACL // and by nothing else
)

// Owns reports whether a caller has the rights of the bucket's owner. Root, who may mount
// every filesystem, has them in a directory of one.
func Owns(who *sigv4.Caller, b *bucket.Bucket) bool {
	return who != nil && (who.CanonicalID == b.Owner || b.Has(bucket.FieldDirectory) && who.Root())
}

// Unrestricted reports that every question of a caller about a bucket would be [Allowed].
func Unrestricted(who *sigv4.Caller, b *bucket.Bucket) bool {
	return Owns(who, b) && !b.Has(bucket.FieldPolicy) && !b.Has(bucket.FieldOwnership)
}

// Pays reports whether the caller is charged for what he does with a bucket's data.
func Pays(who *sigv4.Caller, b *bucket.Bucket) bool {
	return b.Has(RequesterPays.Field) && !Owns(who, b) && (who == nil || who.Service == nil)
}

// Decide answers the question by the steps in the package comment.
func (q *Question) Decide() (Answer, error) {
	q.action = actions[q.Action]
	if q.New && q.is(creates) {
		q.action.bucket, q.action.object = acl.Write, 0
	}
	if q.Version != "" && q.Action == DeleteObject {
		q.action.bucket = 0 // no ACL lets another destroy a version
	}
	switch {
	case q.is(managesRules) && Owns(q.Caller, q.Bucket):
		return Allowed, nil
	case q.Caller == nil && changesSettings(q.Action):
		return Denied, nil
	case q.is(billed) && Pays(q.Caller, q.Bucket) && (q.Caller == nil || !q.AcceptsCharge()):
		return Denied, nil
	}
	said, err := q.askPolicy()
	switch {
	case err != nil || said == policy.Deny:
		return Denied, err
	case q.action.object != 0 && HasACLs(q.Bucket):
		return q.askObject(said)
	case said == policy.Allow || Owns(q.Caller, q.Bucket):
		return Allowed, nil
	case q.action.bucket != 0 && HasACLs(q.Bucket):
		return q.askACL(q.Bucket.Doc(bucket.FieldACL), q.Bucket.Owner, q.action.bucket)
	case q.is(ofInitiator):
		return q.askUpload()
	}
	return Denied, nil
}

func (q *Question) is(t traits) bool { return q.action.traits&t != 0 }

// user returns the caller's canonical id; "" if it is anonymous or a service.
func (q *Question) user() string {
	if q.Caller == nil {
		return ""
	}
	return q.Caller.CanonicalID
}

func (q *Question) service() *iam.ServiceCall {
	if q.Caller == nil {
		return nil
	}
	return q.Caller.Service
}

// askPolicy returns what the bucket's policy says, as far as it may.
func (q *Question) askPolicy() (policy.Decision, error) {
	p, err := PolicyOf(q.Bucket)
	if p == nil {
		return policy.Silent, err
	}
	if q.is(replicates) && !Owns(q.Caller, q.Bucket) && q.evaluate(p, operations[q.Operation][0]) == policy.Deny {
		return policy.Deny, q.err // anybody can call his write a replica
	}
	said := q.evaluate(p, q.Action)
	if q.err != nil || said != policy.Allow || !p.Public() || q.service() != nil || Owns(q.Caller, q.Bucket) {
		return said, q.err
	}
	block, err := q.Facts.Block()
	if block.RestrictPublicBuckets {
		said = policy.Silent
	}
	return said, err
}

func (q *Question) evaluate(p *Policy, action string) policy.Decision {
	r := policy.Request{Principals: p.Users[q.user()], Action: action, Resource: q.Bucket.ARN(), Context: q}
	if s := q.service(); s != nil {
		r.Principals = []policy.Principal{{Type: policy.Service, Name: s.Principal}}
	}
	if versioned := actions[action].versioned; q.Version != "" && versioned != "" {
		r.Action = versioned
	}
	if q.Key != "" {
		r.Resource += "/" + q.Key
	}
	return p.compiled.Evaluate(&r)
}

// askObject decides an action that is the object's owner's to allow.
func (q *Question) askObject(said policy.Decision) (Answer, error) {
	rec, err := q.Facts.Object()
	if err != nil {
		return Denied, err
	}
	owner := q.Bucket.Owner
	if rec != nil {
		owner = OwnerOf(q.Bucket, rec.Owner)
	}
	switch {
	case owner == q.Bucket.Owner && (said == policy.Allow || owner == q.user()):
		return Allowed, nil
	case rec == nil:
		return Denied, nil
	case owner == q.user():
		return AllowedByACL, nil
	}
	return q.askACL(rec.ACL, owner, q.action.object)
}

func (q *Question) askACL(stored []byte, owner string, p acl.Permission) (Answer, error) {
	list, err := acl.Decode(stored, owner)
	if err != nil {
		return Denied, err
	}
	self, public := acl.Grantee{ID: q.user()}, []acl.Grantee{{Group: acl.AllUsers}}
	if s := q.service(); s != nil && s.Principal == iam.LoggingService && s.SourceOwner == q.Bucket.Owner {
		self.Group = acl.LogDelivery // an ACL has no conditions, so it admits the owner's logs only
	}
	if q.Caller != nil {
		public = append(public, acl.Grantee{Group: acl.AuthenticatedUsers})
	}
	switch {
	case list.Grants(p, self):
		return AllowedByACL, nil
	case !list.Grants(p, public...):
		return Denied, nil
	}
	if block, err := q.Facts.Block(); err != nil || block.IgnorePublicAcls {
		return Denied, err
	}
	return AllowedByACL, nil
}

func (q *Question) askUpload() (Answer, error) {
	if q.Caller == nil || !q.Bucket.Has(bucket.FieldPolicy) && !HasACLs(q.Bucket) {
		return Denied, nil
	}
	u, err := q.Facts.Upload()
	if u == nil || InitiatorOf(u) != initiator(q.Caller) {
		return Denied, err
	}
	return Allowed, nil
}
