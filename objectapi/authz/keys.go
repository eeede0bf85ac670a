package authz

import (
	"cmp"
	"crypto/tls"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// Values implements policy.Context with the keys of S3. Package iam has the global ones.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/amazon-s3-policy-keys.html
func (q *Question) Values(key string) []string {
	values, ok := q.Given[key]
	if !ok {
		if q.Given == nil {
			q.Given = iam.Keys{}
		}
		values = q.compute(key)
		q.Given[key] = values
	}
	return values
}

func (q *Question) compute(key string) []string {
	if get := keys[key]; get != nil {
		if v := get(q); v != "" {
			return []string{v}
		}
		return nil
	}
	if name, ok := listKeys[key]; ok {
		return q.listParameter(name)
	}
	return q.tagValues(key)
}

func knownKey(key string) bool {
	family, _, _ := strings.Cut(key, "/")
	return keys[key] != nil || listKeys[key] != "" || tagKeys[key] != nil || tagFamilies[family] != nil && family != key ||
		slices.Contains(absentKeys, key) || iam.GlobalKey(key)
}

// keys are those with one value; "" is none.
var keys = withHeaders(map[string]func(*Question) string{
	"s3:resourceaccount":    func(q *Question) string { return iam.AccountID(q.Bucket.Owner) },
	"s3:locationconstraint": (*Question).location,

	"s3:tlsversion":       (*Question).tlsVersion,
	"s3:authtype":         ofCaller((*Question).authType),
	"s3:signatureversion": ofCaller((*Question).signatureVersion),
	"s3:signatureage":     ofCaller((*Question).signatureAge),

	"s3:versionid":                func(q *Question) string { return q.Version },
	"s3:x-amz-copy-source":        (*Question).copySource,
	"s3:x-amz-metadata-directive": header("CopyObject", "x-amz-metadata-directive"),
	"s3:x-amz-content-sha256":     (*Question).payload,
	"s3:x-amz-object-ownership":   (*Question).ownership,
	"s3:if-match":                 func(q *Question) string { return q.IfMatch },
	"s3:if-none-match":            func(q *Question) string { return q.IfNoneMatch },
	"s3:objectcreationoperation":  (*Question).createsObject,

	"s3:object-lock-mode":                     func(q *Question) string { return q.lock("PutObjectRetention", "Mode", "mode") },
	"s3:object-lock-legal-hold":               func(q *Question) string { return q.lock("PutObjectLegalHold", "Status", "legal-hold") },
	"s3:object-lock-retain-until-date":        (*Question).retainUntil,
	"s3:object-lock-remaining-retention-days": (*Question).retentionDays,
})

// absentKeys are of things that Cairn does not have. Policies may test them, and no request
// has them.
var absentKeys = []string{"s3:accesspointnetworkorigin", "s3:dataaccesspointaccount", "s3:dataaccesspointarn"}

// withHeaders adds the keys that are named for a describing header.
func withHeaders(keys map[string]func(*Question) string) map[string]func(*Question) string {
	for _, name := range describing {
		if name != "x-amz-tagging" && !strings.HasPrefix(name, "x-amz-object-lock-") {
			keys["s3:"+name] = func(q *Question) string { return q.described(name) }
		}
	}
	return keys
}

// header returns a key that one operation has as a header.
func header(operation, name string) func(*Question) string {
	return func(q *Question) string {
		if q.Operation != operation {
			return ""
		}
		return headerValue(q.Header, name)
	}
}

// payload returns what the signature says of the body, which for a presigned URL or a form is in no header.
// A read has no body, so a policy against unsigned ones does not stop download links.
func (q *Question) payload() string {
	switch {
	case q.Caller != nil && !q.InProcess && q.HTTP.Method != http.MethodGet && q.HTTP.Method != http.MethodHead:
		return string(q.Caller.Payload)
	case q.Operation == "PostObject":
		return ""
	}
	return headerValue(q.Header, "x-amz-content-sha256")
}

// ownership returns the object ownership that the request gives a bucket.
func (q *Question) ownership() string {
	switch q.Operation {
	case "CreateBucket":
		return headerValue(q.Header, "x-amz-object-ownership")
	case "PutBucketOwnershipControls":
		return q.document().Child("Rule").Trimmed("ObjectOwnership")
	case "DeleteBucketOwnershipControls":
		return string(ObjectWriter)
	}
	return ""
}

func ofCaller(get func(*Question) string) func(*Question) string {
	return func(q *Question) string {
		if q.Caller == nil {
			return ""
		}
		return get(q)
	}
}

var listKeys = map[string]string{"s3:prefix": "prefix", "s3:delimiter": "delimiter", "s3:max-keys": "max-keys"}

// listParameter may be there and empty: policies name the top of a bucket by the prefix "".
func (q *Question) listParameter(name string) []string {
	lists := q.Action == ListBucket && q.Operation != "HeadBucket" || q.Action == "s3:ListBucketVersions" ||
		q.Action == "s3:ListBucketMultipartUploads" && name != "max-keys"
	if v, ok := q.Query.Lookup(name); ok && lists && q.Key == "" {
		return []string{v}
	}
	return nil
}

func (q *Question) location() string {
	if q.Operation != "CreateBucket" {
		return ""
	}
	return q.document().Trimmed("LocationConstraint")
}

// tlsVersion takes a request that has not left the process for as safe as any.
func (q *Question) tlsVersion() string {
	switch {
	case q.InProcess:
		return "1.3"
	case forwarded.TLS(q.HTTP) == nil:
		return ""
	}
	return strings.TrimPrefix(tls.VersionName(q.HTTP.TLS.Version), "TLS ")
}

func (q *Question) authType() string {
	switch {
	case q.Operation == "PostObject":
		return "POST"
	case q.InProcess || q.HTTP.Header.Get("Authorization") != "":
		return "REST-HEADER"
	}
	return "REST-QUERY-STRING"
}

func (q *Question) signatureVersion() string {
	if q.Caller.V2 {
		return "AWS"
	}
	return "AWS4-HMAC-SHA256"
}

// signatureAge is in milliseconds.
func (q *Question) signatureAge() string {
	if q.Caller.Signed.IsZero() {
		return ""
	}
	return strconv.FormatInt(max(q.Origin.Time.Sub(q.Caller.Signed).Milliseconds(), 0), 10)
}

// copySource is decoded and has no slash before it, so that one source has one spelling.
func (q *Question) copySource() string {
	if q.Operation != "CopyObject" && q.Operation != "UploadPartCopy" {
		return ""
	}
	source, _ := uri.DecodeForm(headerValue(q.Header, "x-amz-copy-source")) // the copy refuses what this cannot read
	return strings.TrimPrefix(source, "/")
}

// createsObject tells the steps of an upload that cannot have If-None-Match from those that can.
func (q *Question) createsObject() string {
	switch q.Operation {
	case "PutObject", "PostObject", "CopyObject", "RenameObject", "CompleteMultipartUpload":
		return "true"
	case "CreateMultipartUpload", "UploadPart", "UploadPartCopy":
		return "false"
	}
	return ""
}

// document returns the request's XML. One that cannot be read is empty: the operation refuses it.
func (q *Question) document() *s3xml.Node {
	if q.parsed == nil {
		root, _ := s3xml.Parse(fact(q, q.Facts.Document))
		q.parsed = cmp.Or(root, &s3xml.Node{})
	}
	return q.parsed
}

// lock returns a property of a lock, which one operation has as an element and the others
// as a header.
func (q *Question) lock(operation, element, header string) string {
	if q.Operation == operation {
		return q.document().Trimmed(element)
	}
	return q.described("x-amz-object-lock-" + header)
}

func (q *Question) retainUntil() string {
	return q.lock("PutObjectRetention", "RetainUntilDate", "retain-until-date")
}

func (q *Question) retentionDays() string {
	until, err := time.Parse(time.RFC3339, q.retainUntil())
	if err != nil {
		return ""
	}
	return strconv.Itoa(int(math.Ceil(until.Sub(q.Origin.Time).Hours() / 24)))
}
