package authz

import (
	"net/http"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// ARNPrefix begins the ARNs of buckets and objects.
const ARNPrefix = "arn:aws:s3:::"

// Request is what all questions of one request have in common.
type Request struct {
	Caller    *sigv4.Caller // nil: anonymous
	Origin    *iam.Origin
	Operation string
	HTTP      *http.Request
	Header    http.Header // HTTP's; of a form, its fields
	Query     uri.Query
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
	// IfMatch and IfNoneMatch are the conditions that the operation evaluates on this object, if any.
	IfMatch, IfNoneMatch string
	// Every says that Key ends in a "*" that stands for every object under the prefix before it.
	Every bool
	// Resource, if set, is the ARN of something that is no bucket. Bucket then only has an owner.
	Resource string
	// WithoutPolicy decides as if the bucket had no policy.
	WithoutPolicy bool
	// Given are condition keys that take the place of the request's. Each is made once, however
	// many statements ask, and then kept here.
	Given iam.Keys

	parsed *s3xml.Node
	action action
	err    error // of Facts, while policies are evaluated

	asked   iam.Request // of IAM, last
	verdict iam.Verdict
	rule    string // what S3 has decided without IAM
	notes   []string
}

// Answer is the result of a decision.
type Answer uint8

// The answers.
const (
	Denied Answer = iota
	Allowed
	AllowedByACL // and not without it
)

// InAccount reports whether a caller is of the bucket's account, which proves no permission.
// The cluster's root, who may mount every filesystem, counts as such in a directory of one.
func InAccount(who *sigv4.Caller, b *bucket.Bucket) bool {
	return who != nil && (who.CanonicalID == b.Owner || b.Has(bucket.FieldDirectory) && who.Root())
}

// Owns reports whether a caller is the root of the bucket's account.
func Owns(who *sigv4.Caller, b *bucket.Bucket) bool { return InAccount(who, b) && who.Principal == nil }

// Unrestricted reports that every question of a caller about a bucket would be [Allowed].
func Unrestricted(who *sigv4.Caller, b *bucket.Bucket) bool {
	return Owns(who, b) && !b.Has(bucket.FieldPolicy) && !b.Has(bucket.FieldOwnership)
}

// Pays reports whether the caller is charged for what he does with a bucket's data.
func Pays(who *sigv4.Caller, b *bucket.Bucket) bool {
	return b.Has(RequesterPays.Field) && !InAccount(who, b) && (who == nil || who.Service == nil)
}

func (q *Question) is(t traits) bool { return q.action.traits&t != 0 }

func (q *Question) who() *iam.Identity {
	if q.Caller == nil {
		return nil
	}
	return q.Caller.Identity
}

func (q *Question) service() *iam.ServiceCall {
	if q.Caller == nil {
		return nil
	}
	return q.Caller.Service
}

// Sentence says what Decide has answered, and why.
func (q *Question) Sentence() string {
	if q.rule != "" {
		return q.rule
	}
	return q.who().Sentence(&q.asked, q.verdict)
}

// Explain is Decide, statement by statement. notes are what S3 has added to IAM's rules.
func (q *Question) Explain() (e iam.Explanation, notes []string, err error) {
	if _, err := q.Decide(); err != nil {
		return e, nil, err
	}
	shown := q.asked
	if p, _ := PolicyOf(q.Bucket); p != nil { // also where its Allows have not counted
		shown.Policy = p.compiled
	}
	e = q.who().Explain(&shown)
	e.Verdict, e.Sentence = q.verdict, q.Sentence()
	return e, q.notes, q.err
}
