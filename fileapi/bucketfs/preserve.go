package bucketfs

import (
	"context"
	"maps"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// S3 changes an object only by writing a new one, which has just the properties that the request
// names. This file collects the properties that a write, chmod or rename must name again.

// extraHeaders returns the properties of an object that are written back as raw headers. The SDK's
// typed field for Expires could not hold a value that is not a date.
func extraHeaders(h *s3.HeadObjectOutput) http.Header {
	extra := http.Header{}
	set := func(name, value string) {
		if value != "" {
			extra.Set(name, value)
		}
	}
	set("Expires", aws.ToString(h.ExpiresString))
	set("X-Amz-Website-Redirect-Location", aws.ToString(h.WebsiteRedirectLocation))
	set("X-Amz-Server-Side-Encryption", string(h.ServerSideEncryption))
	set("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id", aws.ToString(h.SSEKMSKeyId))
	if h.ServerSideEncryption == types.ServerSideEncryptionAwsKms {
		set("X-Amz-Server-Side-Encryption-Bucket-Key-Enabled", strconv.FormatBool(aws.ToBool(h.BucketKeyEnabled)))
	}
	return extra
}

// preserve returns the request option that gives a new object the properties of o, which is
// stored under key. The ACL and the tags are read now, because they change without the ETag.
func (fs *FS) preserve(ctx context.Context, key string, o *object, withTags bool) (func(*s3.Options), error) {
	h := http.Header{}
	if o.tag != "" {
		if err := fs.readACL(ctx, key, h); err != nil {
			return nil, err
		}
		if withTags {
			if err := fs.readTags(ctx, key, h); err != nil {
				return nil, err
			}
		}
	}
	return func(options *s3.Options) {
		for _, headers := range []http.Header{o.extra, h} {
			for name, values := range headers {
				options.APIOptions = append(options.APIOptions, smithyhttp.SetHeaderValue(name, strings.Join(values, ", ")))
			}
		}
	}, nil
}

// readTags adds the header that sets the tags of an object.
func (fs *FS) readTags(ctx context.Context, key string, h http.Header) error {
	out, err := fs.cfg.Client.GetObjectTagging(ctx, &s3.GetObjectTaggingInput{Bucket: &fs.cfg.Bucket, Key: &key})
	if err != nil {
		return fs.unreadable("s3:GetObjectTagging", key, err)
	}
	tags := url.Values{}
	for _, t := range out.TagSet {
		tags.Set(aws.ToString(t.Key), aws.ToString(t.Value))
	}
	if len(tags) > 0 {
		h.Set("X-Amz-Tagging", strings.ReplaceAll(tags.Encode(), "+", "%20"))
	}
	return nil
}

// readACL adds the headers that set the ACL of an object, unless only its owner has access: that
// is the default, and the only ACL that a bucket with ACLs disabled accepts.
func (fs *FS) readACL(ctx context.Context, key string, h http.Header) error {
	out, err := fs.cfg.Client.GetObjectAcl(ctx, &s3.GetObjectAclInput{Bucket: &fs.cfg.Bucket, Key: &key})
	if err != nil {
		return fs.unreadable("s3:GetObjectAcl", key, err)
	}
	grants, shared := http.Header{}, false
	for _, g := range out.Grants {
		name := "X-Amz-Grant-" + strings.ReplaceAll(string(g.Permission), "_", "-")
		switch to := g.Grantee; {
		case to == nil:
		case to.URI != nil:
			grants.Add(name, `uri="`+*to.URI+`"`)
			shared = true
		case aws.ToString(to.ID) != "":
			grants.Add(name, `id="`+*to.ID+`"`)
			shared = shared || out.Owner != nil && *to.ID != aws.ToString(out.Owner.ID)
		}
	}
	if shared {
		maps.Copy(h, grants)
	}
	return nil
}

// unreadable decides whether a write goes on without a property that could not be read. It does if
// the store has no such property, if the object is gone (the write's own condition reports that),
// or if the credentials may not see the property; the last case is logged once for each action.
func (fs *FS) unreadable(action, key string, err error) error {
	err = fs.failed(action, key, err)
	switch {
	case absent(err), store.ReasonOf(err) == machine.ReasonSupport:
		return nil
	case store.ReasonOf(err) == machine.ReasonAccess:
		if _, logged := fs.deniedReads.LoadOrStore(action, true); !logged {
			fs.cfg.Logger.Warn("objects that this mount rewrites lose a property that it is not allowed to read; allow the action to preserve it",
				"action", action, "object", fs.where(key))
		}
		return nil
	}
	return err
}

// renamed returns the object as it is stored under a new key. An object without a content type gets
// that of its new extension, so that a file written under a temporary name has the right one.
func (o *object) renamed(from, to string) *object {
	if aws.ToString(o.kind) != "binary/octet-stream" || path.Ext(from) == path.Ext(to) {
		return o
	}
	untyped := *o
	untyped.kind = nil
	return &untyped
}
