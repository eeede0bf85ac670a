package batch

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/internal/uri"
)

// copying is S3PutObjectCopy. What it leaves out stays as the source has it.
type copying struct {
	Target          string     `xml:"TargetResource"`
	Prefix          string     `xml:"TargetKeyPrefix,omitempty"`
	ACL             string     `xml:"CannedAccessControlList,omitempty"`
	Grants          []grant    `xml:"AccessControlGrants>member"`
	Directive       string     `xml:"MetadataDirective,omitempty"`
	Metadata        *metadata  `xml:"NewObjectMetadata"`
	Tags            *tagList   `xml:"NewObjectTagging"`
	ModifiedSince   *time.Time `xml:"ModifiedSinceConstraint"`
	UnmodifiedSince *time.Time `xml:"UnModifiedSinceConstraint"`
	Redirect        string     `xml:"RedirectLocation,omitempty"`
	RequesterPays   bool       `xml:"RequesterPays"`
	StorageClass    string     `xml:"StorageClass,omitempty"`
	KMSKeyID        string     `xml:"SSEAwsKmsKeyId,omitempty"`
	BucketKey       bool       `xml:"BucketKeyEnabled"`
	LegalHold       string     `xml:"ObjectLockLegalHoldStatus,omitempty"`
	LockMode        string     `xml:"ObjectLockMode,omitempty"`
	RetainUntil     *time.Time `xml:"ObjectLockRetainUntilDate"`
	Checksum        string     `xml:"ChecksumAlgorithm,omitempty"`
}

type tagList struct {
	Tags []tag `xml:"member"`
}

type grant struct {
	Type       string `xml:"Grantee>TypeIdentifier"`
	Identifier string `xml:"Grantee>Identifier"`
	Name       string `xml:"Grantee>DisplayName,omitempty" json:"-"` // identifies nobody
	Permission string `xml:"Permission"`
}

type metadata struct {
	CacheControl       string `xml:"CacheControl,omitempty"`
	ContentDisposition string `xml:"ContentDisposition,omitempty"`
	ContentEncoding    string `xml:"ContentEncoding,omitempty"`
	ContentLanguage    string `xml:"ContentLanguage,omitempty"`
	ContentType        string `xml:"ContentType,omitempty"`
	User               []struct {
		Key   string `xml:"key"`
		Value string `xml:"value"`
	} `xml:"UserMetadata>entry"`
	Expires *time.Time `xml:"HttpExpiresDate"`
	SSE     string     `xml:"SSEAlgorithm,omitempty"`
}

func (c *copying) check() error {
	if !isBucketARN(c.Target) {
		return badRequest("TargetResource must be arn:aws:s3:::BUCKET.")
	}
	errs := []error{
		oneOf("MetadataDirective", c.Directive, "", "COPY", "REPLACE"),
		oneOf("ObjectLockLegalHoldStatus", c.LegalHold, "", "ON", "OFF"),
		checkRetention(c.LockMode, c.RetainUntil),
	}
	if c.Metadata != nil {
		errs = append(errs, oneOf("SSEAlgorithm", c.Metadata.SSE, "", "AES256", "KMS"))
	}
	if c.Tags != nil {
		errs = append(errs, checkTags(c.Tags.Tags))
	}
	for _, g := range c.Grants {
		errs = append(errs, oneOf("Permission", g.Permission, "FULL_CONTROL", "READ", "WRITE", "READ_ACP", "WRITE_ACP"))
	}
	return cmp.Or(errs...)
}

func (c *copying) request(t task) s3client.Request {
	source := string(uri.AppendEncodedPath(nil, t.bucket+"/"+t.key))
	if t.version != "" {
		source += "?versionId=" + url.QueryEscape(t.version)
	}
	r := s3client.Request{Method: http.MethodPut, Key: t.key, Header: c.header()}
	r.Bucket, _ = cutARN(c.Target)
	if c.Prefix != "" {
		r.Key = strings.TrimSuffix(c.Prefix, "/") + "/" + t.key
	}
	r.Header.Set("X-Amz-Copy-Source", source)
	return r
}

// headers are those of a request; what is empty is not sent.
type headers http.Header

func (h headers) add(name, value string) {
	if value != "" {
		http.Header(h).Add(name, value)
	}
}

func (h headers) addTime(name, layout string, t *time.Time) {
	if t != nil {
		h.add(name, t.UTC().Format(layout))
	}
}

func (c *copying) header() http.Header {
	h := headers{}
	h.add("X-Amz-Acl", c.ACL)
	for _, g := range c.Grants {
		h.add("X-Amz-Grant-"+strings.ReplaceAll(g.Permission, "_", "-"), g.Type+"="+strconv.Quote(g.Identifier))
	}
	h.addTime("X-Amz-Copy-Source-If-Modified-Since", http.TimeFormat, c.ModifiedSince)
	h.addTime("X-Amz-Copy-Source-If-Unmodified-Since", http.TimeFormat, c.UnmodifiedSince)
	h.add("X-Amz-Website-Redirect-Location", c.Redirect)
	h.add("X-Amz-Storage-Class", c.StorageClass)
	h.add("X-Amz-Object-Lock-Legal-Hold", c.LegalHold)
	h.add("X-Amz-Object-Lock-Mode", c.LockMode)
	h.addTime("X-Amz-Object-Lock-Retain-Until-Date", time.RFC3339, c.RetainUntil)
	h.add("X-Amz-Checksum-Algorithm", c.Checksum)
	if c.RequesterPays {
		h.add("X-Amz-Request-Payer", "requester")
	}
	if c.Tags != nil {
		tags := url.Values{}
		for _, t := range c.Tags.Tags {
			tags.Add(t.Key, t.Value)
		}
		h.add("X-Amz-Tagging-Directive", "REPLACE")
		h.add("X-Amz-Tagging", s3client.EncodeQuery(tags))
	}
	c.addMetadata(h)
	c.addEncryption(h)
	return http.Header(h)
}

// addMetadata replaces the metadata if new ones are given, unless the directive says otherwise.
func (c *copying) addMetadata(h headers) {
	given := headers{}
	if m := c.Metadata; m != nil {
		given.add("Cache-Control", m.CacheControl)
		given.add("Content-Disposition", m.ContentDisposition)
		given.add("Content-Encoding", m.ContentEncoding)
		given.add("Content-Language", m.ContentLanguage)
		given.add("Content-Type", m.ContentType)
		given.addTime("Expires", http.TimeFormat, m.Expires)
		for _, u := range m.User {
			given.add("X-Amz-Meta-"+u.Key, u.Value)
		}
	}
	if c.Directive == "REPLACE" || c.Directive == "" && len(given) > 0 {
		h.add("X-Amz-Metadata-Directive", "REPLACE")
		maps.Copy(h, given)
	}
}

func (c *copying) addEncryption(h headers) {
	switch m := c.Metadata; {
	case c.KMSKeyID != "" || m != nil && m.SSE == "KMS":
		h.add("X-Amz-Server-Side-Encryption", "aws:kms")
		h.add("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", c.KMSKeyID)
		h.add("X-Amz-Server-Side-Encryption-Bucket-Key-Enabled", strconv.FormatBool(c.BucketKey))
	case m != nil:
		h.add("X-Amz-Server-Side-Encryption", m.SSE)
	}
}
