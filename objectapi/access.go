package objectapi

import (
	"errors"
	"net/http"
	"strings"

	"cairn/iam"
	"cairn/objectapi/authz"
	"cairn/objectapi/bucket"
	"cairn/objectapi/machine"
	"cairn/objectapi/s3err"
	"cairn/store"
)

// scope says what must be checked before an operation runs.
type scope uint8

const (
	scopeAnyone  scope = iota // nothing: the operation authorizes by itself
	scopeUser                 // the caller is a user
	scopeRead                 // the caller may do the operation's actions (package authz)
	scopeWrite                // and the bucket is not being deleted
	scopeNewName              // the caller is a user and the bucket's name is good
)

// authorize refuses a caller that may not run the operation, and looks up the bucket. It may
// be called again for another operation or key.
func (q *request) authorize() error {
	if q.op.scope == scopeAnyone {
		return nil
	}
	if q.op.scope == scopeUser {
		return q.requireUser()
	}
	if !validBucketName(q.bucket) {
		return s3err.New(s3err.InvalidBucketName)
	}
	if q.op.scope == scopeNewName {
		return q.requireUser()
	}
	return q.openBucket(q.op.scope == scopeWrite)
}

func (q *request) requireUser() error {
	if q.owner() == "" {
		return s3err.New(s3err.AccessDenied)
	}
	return nil
}

// openBucket looks up the request's bucket and checks that the caller may run the operation in it.
func (q *request) openBucket(write bool) (err error) {
	if q.contents, err = q.lookupBucket(q.bucket, "x-amz-expected-bucket-owner"); err != nil {
		return err
	}
	if !authz.Unrestricted(q.who, q.b) {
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
	if want := q.header(ownerHeader); want != "" && want != b.Owner && want != iam.AccountID(b.Owner) {
		return contents{b: b}, q.denied()
	}
	return q.g.contentsOf(b, q.cause(b))
}

// denied tells the region, by which clients find a bucket before they have a right to it.
func (q *request) denied() error {
	return s3err.New(s3err.AccessDenied).WithHeader("x-amz-bucket-region", q.g.region)
}

func (q *request) authorizeOperation() error {
	s, actions := q.subject(), q.actions()
	switch name := q.op.name; {
	case actions == nil && !authz.Owns(q.who, q.b):
		return q.denied()
	case actions == nil: // a policy that denies all denies this too
		actions = []string{"s3:" + name}
	case name == "DeleteObjects" && q.b.Has(bucket.FieldPolicy):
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
	if !authz.Creates(actions) {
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
	if strings.HasSuffix(q.op.name, "BucketPolicy") && !authz.Owns(q.who, q.b) {
		return s3err.Msg(s3err.MethodNotAllowed, "Only the owner of a bucket may read or change its policy.")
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
	if authz.Unrestricted(q.who, from.b) {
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
