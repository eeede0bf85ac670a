package s3api

import (
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/internal/intake"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
)

// dataOnBucket are the operations on a bucket that CloudTrail counts as data events, beside all
// on objects.
var dataOnBucket = []string{"HeadBucket", "ListObjects", "ListObjectsV2", "ListObjectVersions", "DeleteObjects", "PostObject", "Preflight", "Website"}

// eventNames are CloudTrail's where they are not those of the operations.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/cloudtrail-logging-s3-info.html
var eventNames = map[string]string{
	"ListObjectsV2": "ListObjects", "PutPublicAccessBlock": "PutBucketPublicAccessBlock", "GetPublicAccessBlock": "GetBucketPublicAccessBlock",
	"DeletePublicAccessBlock": "DeleteBucketPublicAccessBlock", "PutBucketLifecycleConfiguration": "PutBucketLifecycle",
	"GetBucketLifecycleConfiguration": "GetBucketLifecycle", "PutBucketNotificationConfiguration": "PutBucketNotification",
	"GetBucketNotificationConfiguration": "GetBucketNotification", "Website": "GetObject",
}

// Of a request's query and headers only these are recorded: others may be credentials or keys.
var (
	auditedQuery   = []string{"versionId", "uploadId", "partNumber", "prefix", "delimiter", "id", "tagKeys", "requestedJobStatus", "priority"}
	auditedHeaders = []string{
		"x-amz-acl", "x-amz-grant-read", "x-amz-grant-write", "x-amz-grant-read-acp", "x-amz-grant-write-acp", "x-amz-grant-full-control",
		"x-amz-copy-source", "x-amz-rename-source", "x-amz-storage-class", "x-amz-object-ownership", "x-amz-bucket-object-lock-enabled",
		"x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id", "x-amz-server-side-encryption-customer-algorithm",
		"x-amz-object-lock-mode", "x-amz-object-lock-retain-until-date", "x-amz-object-lock-legal-hold", "x-amz-bypass-governance-retention",
	}
)

// watched reports whether the caller's account or the bucket's takes data events.
func (q *request) watched(b *bucket.Bucket) bool {
	return q.g.audit != nil && (b != nil && q.g.audit.Watches(b.Owner) || q.who != nil && q.g.audit.Watches(q.who.CanonicalID))
}

// tellAudit tells the audit of a request to a bucket, which is nil if there is none. A short answer is
// still in the server's buffer, so the client does not have it before the record is durable.
func (q *request) tellAudit(b *bucket.Bucket, err error) {
	if q.g.audit == nil || q.op == nil || q.ownCaller() != nil && audit.IsQuiet(q.ctx()) {
		return
	}
	switch data := q.key != "" || slices.Contains(dataOnBucket, q.op.name); {
	case !data:
		c := q.call(b, err)
		q.markForwarded(c)
		q.g.audit.Record(q.ctx(), c)
		return
	case q.who != nil && q.who.Service != nil && q.who.Service.Principal == audit.TrailService:
		return // or a trail that watches its own bucket would never come to rest
	case q.watched(b):
		c := q.call(b, err)
		c.Data = true
		c.Touch("arn:aws:s3:::"+q.bucket+"/"+q.key+q.listedPrefix(), q.auditedOwner(b))
		q.g.audit.Record(q.ctx(), c)
	}
	for _, t := range q.touched {
		if q.watched(t.b) {
			q.g.audit.Record(q.ctx(), q.callOfTouch(t, err))
		}
	}
}

// auditedOwner counts a bucket that was not found to the account in which the request acts.
func (q *request) auditedOwner(b *bucket.Bucket) string {
	if b == nil {
		return q.owner()
	}
	return b.Owner
}

func (q *request) listedPrefix() string {
	if q.key != "" {
		return ""
	}
	return q.query.Get("prefix")
}

// bareCall returns what all records of the request have.
func (q *request) bareCall(err error) *audit.Call {
	c := &audit.Call{Service: service, Name: q.op.name, RequestID: q.id}
	if name, ok := eventNames[c.Name]; ok {
		c.Name = name
	}
	c.Over(q.r)
	switch {
	case q.who == nil:
	case q.who.DisplayName == signerName:
		c.Caller = &audit.Caller{Type: "SignedURL", PrincipalID: q.who.AccessKey}
	default:
		c.Who = q.who.Identity
	}
	if o := q.operator(); o != nil {
		c.Who, c.Caller = o.Who, o.Token
	}
	if e, ok := errors.AsType[*s3err.Error](err); ok && e.Code != s3err.NotModified {
		c.ErrorCode, c.ErrorMessage = string(e.Code), e.Message
	}
	return c
}

func (q *request) call(b *bucket.Bucket, err error) *audit.Call {
	c := q.bareCall(err)
	c.ReadOnly = audit.Reads(c.Name) || q.r.Method == http.MethodGet || q.r.Method == http.MethodOptions
	if validBucketName(q.bucket) {
		c.Touch("arn:aws:s3:::"+q.bucket, q.auditedOwner(b))
	}
	c.Input = q.parameters()
	c.Output = map[string]any{"x-amz-version-id": strings.Join(q.w.Header()["x-amz-version-id"], "")}
	c.Additional = map[string]any{"bytesTransferredIn": q.received, "bytesTransferredOut": q.w.sent, "httpStatusCode": q.w.status}
	return c
}

// callOfTouch returns the record of a copy's source, or of one of many keys that are deleted.
func (q *request) callOfTouch(t touch, err error) *audit.Call {
	if t.err != nil {
		err = toS3(t.err)
	}
	c := q.bareCall(err)
	if c.Name, c.ReadOnly, c.Data = "GetObject", true, true; q.op.name == "DeleteObjects" {
		c.Name, c.ReadOnly = "DeleteObject", false
	}
	c.Input = map[string]any{"bucketName": t.b.Name, "key": t.key, "versionId": t.version}
	c.Additional = map[string]any{"parentRequestID": q.id}
	c.Touch(t.b.ARN(), t.b.Owner)
	c.Touch(t.b.ARN()+"/"+t.key, t.b.Owner)
	return c
}

// parameters has no more than bucket and key of a caller who is not known.
func (q *request) parameters() map[string]any {
	all := map[string]any{"bucketName": q.bucket[:min(len(q.bucket), 255)], "key": q.key}
	if q.who == nil {
		return all
	}
	all["resource"] = q.resource
	for _, name := range auditedQuery {
		all[name] = q.query.Get(name)
	}
	for _, name := range auditedHeaders {
		all[name] = q.header(name)
	}
	switch {
	case q.key != "" || q.form != nil || q.op.name == "DeleteObjects":
	case q.op.name == "PutBucketPolicy":
		var policy any
		_ = intake.DecodeJSON(q.document, &policy, intake.MaxValues) // one that is malformed was refused
		all["bucketPolicy"] = policy
	default:
		document := audit.Document(q.document)
		maps.Copy(document, all) // a document does not get to say which bucket it was sent to
		return document
	}
	return all
}
