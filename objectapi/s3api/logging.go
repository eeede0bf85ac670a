package s3api

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/objectapi/accesslog"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

var loggingSetting = setting[accesslog.Config]{Setting: accesslog.Setting, root: accesslog.Root}

// putLogging answers PutBucketLogging.
func (q *request) putLogging() error {
	if !authz.InAccount(q.who, q.b) {
		return s3err.Msg(s3err.AccessDenied, "Only the account that owns a bucket may change its logging.")
	}
	c, err := readSetting(q, loggingSetting.Parse)
	if err != nil {
		return err
	}
	if err := c.CheckNew(); err != nil {
		return err
	}
	var doc []byte
	if c.Target != nil {
		if err := q.checkLogTarget(c.Target); err != nil {
			return err
		}
		if doc, err = s3xml.Marshal(accesslog.Root, c); err != nil {
			return err
		}
	}
	defer q.g.accessLog.Hurry(q.b)
	return q.setDoc(http.StatusOK, bucket.FieldLogging, doc)
}

// checkLogTarget does not ask whether the logging service may write: as at AWS, the target's
// policy may be set afterwards.
func (q *request) checkLogTarget(t *accesslog.Target) error {
	bad := func(why string) error {
		return s3err.Msg(s3err.InvalidTargetBucketForLogging, why).With("TargetBucket", t.Bucket)
	}
	if !validBucketName(t.Bucket) {
		return bad("The target bucket for logging does not exist")
	}
	target, err := q.g.buckets.Read(q.ctx(), t.Bucket)
	switch {
	case err != nil && toS3(err).Code == s3err.NoSuchBucket:
		return bad("The target bucket for logging does not exist")
	case err != nil:
		return err
	case target.Owner != q.b.Owner:
		return bad("The owner for the bucket to be logged and the target bucket must be the same.")
	}
	grants, err := t.ACL()
	if err == nil && !grants.Only(target.Owner) && !authz.HasACLs(target) {
		return s3err.Msg(s3err.AccessControlListNotSupported, "The target bucket does not allow ACLs, so TargetGrants cannot be used.")
	}
	return err
}

// lateLookup bounds how long an answer is held up for its line. Only a name that this node does
// not know takes time, and that much only without a quorum.
const lateLookup = time.Second

// account tells the audit, the access logs and the metrics of buckets of a request that was answered.
func (q *request) account(err error) {
	var code s3err.Code
	if e, ok := errors.AsType[*s3err.Error](err); ok && e.Code != s3err.NotModified {
		code = e.Code
	}
	b := q.b
	if b == nil && code != s3err.NoSuchBucket && validBucketName(q.bucket) {
		// It was refused before its bucket was looked up, which is what a log is read for.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(q.ctx()), lateLookup)
		defer cancel()
		b, _ = q.g.buckets.Lookup(ctx, q.bucket)
	}
	q.tellAudit(b, err)
	if b == nil {
		return
	}
	if b.Has(bucket.FieldMetrics) {
		q.count(b)
	}
	// The log of a bucket that is its own target would else never come to rest.
	own := q.who != nil && q.who.Service != nil && q.who.Service.Principal == iam.LoggingService
	if !b.Has(bucket.FieldLogging) && q.touched == nil || own {
		return
	}
	line := q.logLine(code)
	q.g.accessLog.Add(b, &line)
	for _, t := range q.touched {
		also := line
		also.Operation, also.Key, also.Version, also.Sent, also.Size = t.operation, t.key, t.version, 0, -1
		if t.err != nil {
			also.Status, also.Code = toS3(t.err).Status(), string(toS3(t.err).Code)
		}
		q.g.accessLog.Add(t.b, &also)
	}
}

// touch is a further line that a request leaves in a log: for the source of a copy, or for one
// of many keys that it deletes.
type touch struct {
	b                       *bucket.Bucket
	operation, key, version string
	err                     error // nil: as the request has ended
}

func (q *request) touch(t touch) {
	if t.b.Has(bucket.FieldLogging) || q.watched(t.b) {
		q.touched = append(q.touched, t)
	}
}

func (q *request) logLine(code s3err.Code) accesslog.Line {
	took := time.Since(q.began)
	l := accesslog.Line{
		HTTP: q.r, Began: q.g.now().Add(-took), Took: took, RequestID: q.id, HostID: q.hostID(), ACLRequired: q.aclRequired,
		Operation: q.loggedOperation(), Key: q.key, Version: q.query.Get("versionId"),
		Status: q.w.status, Code: string(code), Sent: q.w.sent, Size: -1,
	}
	switch {
	case q.created != nil:
		l.Size = q.created.Size
	case q.found != nil:
		l.Size = q.found.Size
	}
	switch {
	case q.who == nil:
	case q.who.Service != nil:
		l.Requester = "svc:" + q.who.Service.Principal
	case q.who.DisplayName == signerName:
		l.Requester, l.AuthType = "signer:"+q.who.AccessKey, "QueryString"
	case q.query.Has("X-Amz-Signature"), q.who.V2 && q.query.Has("Signature"):
		l.Requester, l.Signature, l.AuthType = q.requester(), "SigV4", "QueryString"
	case q.form != nil:
		l.Requester, l.Signature, l.AuthType = q.requester(), "SigV4", "HtmlForm"
	case q.ownCaller() != nil:
		l.Requester = q.requester()
	default:
		l.Requester, l.Signature, l.AuthType = q.requester(), "SigV4", "AuthHeader"
	}
	if q.who != nil && q.who.V2 {
		l.Signature = "SigV2"
	}
	return l
}

// requester is how logs name a caller: an account's root by its canonical id, others by their ARN.
func (q *request) requester() string {
	if q.who.Principal != nil {
		return q.who.ARN()
	}
	return q.owner()
}

// loggedOperations are those whose names in a log do not follow from method and subresource.
var loggedOperations = map[string]string{
	"Preflight": "REST.OPTIONS.PREFLIGHT", "PostObject": "REST.POST.OBJECT",
	"CopyObject": "REST.COPY.OBJECT", "UploadPart": "REST.PUT.PART", "UploadPartCopy": "REST.COPY.PART",
	"GetObjectTagging": "REST.GET.OBJECT_TAGGING", "PutObjectTagging": "REST.PUT.OBJECT_TAGGING", "DeleteObjectTagging": "REST.DELETE.OBJECT_TAGGING",
	"ListTagsForResource": "REST.GET.TAGS", "TagResource": "REST.POST.TAGS", "UntagResource": "REST.DELETE.TAGS",
}

func (q *request) loggedOperation() string {
	if name, ok := loggedOperations[q.opName()]; ok {
		return name
	}
	if q.endpoint == websiteEndpoint {
		return "WEBSITE." + q.r.Method + ".OBJECT"
	}
	return "REST." + q.r.Method + "." + cmp.Or(accesslog.Resource(q.subresource()), q.level().String())
}
