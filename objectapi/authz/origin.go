package authz

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

// describing are the headers that describe a new object and that policies can test. An
// upload in parts says them only once, when it begins, and keeps them for its other steps:
// else a policy that wants encryption would refuse every part.
var describing = []string{
	"x-amz-acl", "x-amz-grant-read", "x-amz-grant-write", "x-amz-grant-read-acp", "x-amz-grant-write-acp", "x-amz-grant-full-control",
	encryptionHeader, kmsKeyHeader, customerHeader,
	"x-amz-storage-class", "x-amz-website-redirect-location", "x-amz-tagging",
	"x-amz-object-lock-mode", "x-amz-object-lock-retain-until-date", "x-amz-object-lock-legal-hold",
}

const initiatorName = "initiator"

// Origin returns what later decisions need to know of the request that begins an upload for
// owner: nothing, if it is his own and plain.
func Origin(who *sigv4.Caller, owner string, h http.Header) (origin []machine.Pair) {
	if initiator(who) != owner {
		origin = append(origin, machine.Pair{Name: initiatorName, Value: initiator(who)})
	}
	for _, name := range describing {
		if v := headerValue(h, name); v != "" {
			origin = append(origin, machine.Pair{Name: name, Value: v})
		}
	}
	return origin
}

// InitiatorOf returns the canonical id of who began an upload, if that was a user.
func InitiatorOf(u *machine.Upload) string { return cmp.Or(find(u.Origin, initiatorName), u.Owner) }

func initiator(who *sigv4.Caller) string {
	switch {
	case who == nil:
		return "anonymous"
	case who.Service != nil:
		return who.Service.Principal + " " + who.Service.SourceOwner
	}
	return who.CanonicalID
}

func find(pairs []machine.Pair, name string) string {
	if i := slices.IndexFunc(pairs, func(p machine.Pair) bool { return p.Name == name }); i >= 0 {
		return pairs[i].Value
	}
	return ""
}

// headerValue returns as much of a header as the gateway heeds: all lines of a grant, the
// first of any other.
func headerValue(h http.Header, name string) string {
	if strings.HasPrefix(name, "x-amz-grant-") {
		return strings.Join(h.Values(name), ",")
	}
	return strings.TrimSpace(h.Get(name))
}

const (
	encryptionHeader = "x-amz-server-side-encryption"
	kmsKeyHeader     = encryptionHeader + "-aws-kms-key-id"
	customerHeader   = encryptionHeader + "-customer-algorithm"
)

// described returns the value that the request gives to one of the describing headers. A header that the
// operation does not read has none: a caller could otherwise meet a condition by adding it.
func (q *Question) described(name string) string {
	reads := false
	switch q.Operation {
	case "UploadPart", "UploadPartCopy", "CompleteMultipartUpload":
		if u := fact(q, q.Facts.Upload); u != nil {
			return find(u.Origin, name)
		}
		reads = true // without an upload the step changes nothing
	case "UpdateObjectEncryption":
		return map[string]string{encryptionHeader: "aws:kms", kmsKeyHeader: q.document().Child("SSE-KMS").Trimmed("KMSKeyArn")}[name]
	case "PutObject", "PostObject", "CopyObject", "CreateMultipartUpload":
		reads = true
	case "CreateBucket", "PutBucketAcl", "PutObjectAcl":
		reads = name == "x-amz-acl" || strings.HasPrefix(name, "x-amz-grant-")
	case "GetObject", "HeadObject", "GetObjectAttributes", "SelectObjectContent":
		reads = name == customerHeader
	}
	if !reads {
		return ""
	}
	return headerValue(q.Header, name)
}

// fact returns a fact and keeps its error for the end of the evaluation.
func fact[T any](q *Question, get func() (T, error)) (v T) {
	if q.err == nil {
		v, q.err = get()
	}
	return v
}
