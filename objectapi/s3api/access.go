package s3api

import (
	"errors"
	"net/http"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// scope says what must be checked before an operation runs.
type scope uint8

const (
	scopeAnyone  scope = iota // nothing: the operation authorizes by itself
	scopeUser                 // the caller may do the operation's actions in its own account
	scopeRead                 // the caller may do the operation's actions (package authz)
	scopeWrite                // and the bucket is not being deleted
	scopeNewName              // and the bucket's name is good
)

// authorize refuses a caller that may not run the operation, and looks up the bucket. It may
// be called again for another operation or key.
func (q *request) authorize() error {
	if q.op.scope == scopeAnyone {
		return nil
	}
	if q.op.scope == scopeUser {
		return q.authorizeInAccount()
	}
	if !validBucketName(q.bucket) {
		return s3err.New(s3err.InvalidBucketName)
	}
	if q.op.scope == scopeNewName {
		return q.authorizeInAccount()
	}
	return q.openBucket(q.op.scope == scopeWrite)
}

// authorizeInAccount decides an operation that is about the caller's own account, and so has no
// policy but the caller's.
func (q *request) authorizeInAccount() error {
	switch {
	case q.owner() == "", !q.expectsOwner(expectedOwnerHeader, q.owner()):
		return s3err.New(s3err.AccessDenied)
	case q.who.Principal == nil && q.limitedBy() == nil:
		return nil
	}
	var tagged bool
	if q.op.scope == scopeNewName {
		docs, err := q.readConfiguration()
		if err != nil {
			return err
		}
		tagged = docs[bucket.FieldTags] != nil
	}
	actions := authz.AccountActionsOf(q.op.name, q.r.Header, tagged)
	if actions == nil {
		return s3err.New(s3err.AccessDenied)
	}
	s := subject{q: q, in: contents{b: &bucket.Bucket{Name: q.bucket, Owner: q.owner()}}}
	s.resource = authz.AccountResource(q.op.name, q.g.region, q.owner(), q.resource)
	return s.require(actions...)
}

// openBucket looks up the request's bucket and checks that the caller may run the operation in it.
func (q *request) openBucket(write bool) (err error) {
	if q.contents, err = q.lookupBucket(q.bucket, expectedOwnerHeader); err != nil {
		return err
	}
	if !q.unrestricted(q.b) {
		if err := q.authorizeOperation(); err != nil {
			return err
		}
	}
	if write && q.b.Deleting {
		return s3err.Msg(s3err.OperationAborted, "The bucket is being deleted.")
	}
	return nil
}

// lookupBucket returns a bucket, unless a header names another owner than it has. Whether the
// caller may use it is yet to be asked.
func (q *request) lookupBucket(name, ownerHeader string) (contents, error) {
	b, err := q.g.buckets.Lookup(q.ctx(), name)
	if err != nil {
		return contents{}, err
	}
	if !q.expectsOwner(ownerHeader, b.Owner) {
		return contents{b: b}, q.denied()
	}
	c, err := q.g.contentsOf(b, q.cause(b))
	if pin := q.safeguards.Pin; pin != nil && pin.Bucket == name {
		c.objects = pinned{c.objects, pin}
	}
	return c, err
}

// expectsOwner reports whether a header names the account of a canonical id, or is missing.
func (q *request) expectsOwner(header, owner string) bool {
	want := q.header(header)
	return want == "" || want == owner || want == iam.AccountID(owner)
}

// Caller implements [iam.Caller], by which keys learn whom they are used for. Until the request is
// authenticated that is the anonymous. An operator uses the keys of its own account as itself.
func (q *request) Caller() (*iam.Identity, *iam.Origin) {
	from := iam.OriginOf(q.r, q.g.region, q.g.now())
	from.Secure = from.Secure || q.ownCaller() != nil
	if q.who == nil {
		return nil, from
	}
	if who := q.operatedCaller(); who != nil {
		return who, from
	}
	return q.who.Identity, from
}

// denied tells the region, by which clients find a bucket before they have a right to it.
func (q *request) denied() *s3err.Error {
	return s3err.New(s3err.AccessDenied).WithHeader("x-amz-bucket-region", q.g.region)
}

func (q *request) authorizeOperation() error {
	s, actions := q.subject(), q.actions()
	switch name := q.op.name; {
	case actions == nil && !authz.InAccount(q.who, q.b):
		return q.denied()
	case actions == nil: // a policy that denies all denies this too
		actions = []string{"s3:" + name}
	case name == "DeleteObjects" && (q.b.Has(bucket.FieldPolicy) || q.who != nil && q.who.Principal != nil || q.limitedBy() != nil):
		actions = nil // each key has an answer of its own
	case name == "GetObject", name == "HeadObject", name == "CopyObject":
		s.later = true
	}
	if err := s.require(actions...); err != nil && !errors.Is(err, errLater) {
		return err
	}
	if actions != nil && authz.AboutObject(actions[0]) {
		q.objects = guarded{q.objects, s, actions}
	}
	if authz.Pays(q.who, q.b) {
		q.set("x-amz-request-charged", "requester")
	}
	return q.checkCaller()
}

// actions returns all that the request needs, first the operation's own; nil if that is unknown.
func (q *request) actions() []string {
	h := q.objectHeader()
	actions := authz.ActionsOf(q.op.name, h)
	switch {
	case q.readsForReplication() && (q.op.name == "GetObject" || q.op.name == "HeadObject"):
		return []string{authz.GetForReplication}
	case !authz.Creates(actions):
		return actions
	}
	return authz.WithExtras(actions, h, q.writer(), q.b.Owner, q.form != nil && len(q.document) > 0)
}

// objectHeader returns the headers that describe what the request writes.
func (q *request) objectHeader() http.Header {
	if q.form != nil {
		return q.form
	}
	return q.r.Header
}

// checkCaller refuses what S3 does not do for some callers although they are allowed to.
func (q *request) checkCaller() error {
	if strings.HasSuffix(q.op.name, "BucketPolicy") && !authz.InAccount(q.who, q.b) {
		return s3err.Msg(s3err.MethodNotAllowed, "Only the account that owns a bucket may read or change its policy.")
	}
	for _, o := range overrides {
		if q.who == nil && q.query.Has(o.param) {
			return invalidRequest("Request specific response headers cannot be used for anonymous GET requests.")
		}
	}
	return nil
}

// subjectAt returns a key of the request's bucket. version is as a client names it; "" is the
// current one.
func (q *request) subjectAt(key, version string) subject {
	return subject{q: q, in: q.contents, key: key, version: version}
}

// guard makes the source of a copy readable only as far as the caller may read it.
func (from *copySource) guard(q *request) error {
	if q.unrestricted(from.b) {
		return nil
	}
	s := from.subject(q)
	s.later = true
	if err := s.require(authz.GetObject); err != nil && !errors.Is(err, errLater) {
		return err
	}
	from.objects = guarded{from.objects, s, []string{authz.GetObject}}
	return nil
}

func (from *copySource) subject(q *request) subject {
	return subject{q: q, in: from.contents, key: from.key, version: from.version}
}

// authorizeCopy finishes the decision about a copy that takes the tags of its source, which is
// known now.
func (q *request) authorizeCopy(from copySource, rec *machine.Record) error {
	to, actions := q.subject(), q.actions()
	to.source = rec
	if len(rec.Tags) > 0 {
		if err := from.subject(q).is(rec).require(authz.GetObjectTagging); err != nil {
			return err
		}
		actions = append([]string{authz.PutObjectTagging}, actions...)
	}
	return to.require(actions...)
}

// bucketNS returns the namespace of a bucket.
func bucketNS(entry store.Name) store.NS { return store.MakeNS(store.KindObject, entry.ID) }
