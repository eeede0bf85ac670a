package console

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3api"
	"github.com/cairn-storage/cairn/server/console/backend"
)

const (
	maxKey   = 1024
	maxCopy  = 5 << 30 // of one request
	maxParts = 10_000
	copyPart = 1 << 30
)

// relocation copies or moves objects.
//
// Every write is conditional on the name being free, unless the user chose to replace. A move never
// replaces: two moves in opposite directions, or one between two buckets that expose the same directory,
// would otherwise delete the only copy. It deletes a source only after it has seen the copy, and only
// if the source is still what was copied, with its tags and metadata. An interruption leaves an object
// in one place or in both.
type relocation struct {
	*visit
	renaming
	selected selection
	bucket   string // of the destination
	move     bool
	taken    string // "stop", "skip" or "replace"

	source, destination backend.Bucket
	parents             sync.Map     // the folders that checkPath has seen
	noRename            atomic.Bool  // the bucket has no atomic rename
	copying             sync.RWMutex // held exclusively by a copy that needs all the free quota

	mu     sync.Mutex // guards demand while objects are checked
	demand demand
}

func (r *relocation) ends(e entry) (from, to object) {
	return r.objectOf(e), object{r.visit, r.bucket, r.of(e.key), ""}
}

// resumption says how to finish after an interruption.
func (r *relocation) resumption() string {
	switch {
	case r.from == r.selected.folder:
		return "submit again and skip the names that are taken."
	case isFolder(r.from):
		return "open " + r.from + ", select all, move it to " + r.to + ", and skip the names that are taken."
	}
	return "look whether " + r.to + " exists, and otherwise submit again."
}

func (r *relocation) step(in *input, verb string) step {
	s := bulk{
		visit: r.visit, keys: r.selected.keys(), copies: true, verb: verb, check: r.check, checkTotal: r.checkQuota, change: r.change, missing: r.missing,
		skipping: "for which the name was taken", resume: "Nothing is lost. To finish, " + r.resumption(), prepare: r.inspectBuckets,
	}.step(in, r.command())
	s.caveat = r.caveat()
	return s
}

// missing rejects a selected key that has no objects, unless an interrupted move is being finished.
func (r *relocation) missing(key string) error {
	if !r.move || r.taken != "skip" {
		return notFound(key)
	}
	there, err := r.currentObjects(r.bucket, r.of(key), "", "", 1)
	arrived := len(there.entries) > 0 && (isFolder(key) || there.entries[0].key == r.of(key))
	return cmp.Or(err, when(arrived, errSkipped), notFound(key))
}

// isMarker reports whether an object only stands for its folder.
func (e entry) isMarker() bool { return isFolder(e.key) && e.size == 0 }

func (r *relocation) change(e entry) error {
	from, to := r.ends(e)
	if from.bucket == to.bucket && r.selected.contains(to.key) { // it is newer than the check
		return errOntoItself
	}
	err := r.relocateWithinQuota(e, from, to)
	if !hasCode(err, "PreconditionFailed") {
		return err
	}
	found, err := to.find()
	switch {
	case err != nil:
		return err
	case len(found) == 0 || r.taken == "replace":
		return conflict("%s changed while it was copied, and stays where it is.", from.key)
	case r.taken == "skip":
		return errSkipped
	}
	return exists(to.address())
}

// relocateWithinQuota tries again alone if the copies in progress have taken the quota.
func (r *relocation) relocateWithinQuota(e entry, from, to object) error {
	r.copying.RLock()
	err := r.relocate(e, from, to)
	r.copying.RUnlock()
	if !hasCode(err, "QuotaExceeded") {
		return err
	}
	r.copying.Lock()
	defer r.copying.Unlock()
	return r.relocate(e, from, to)
}

func (r *relocation) relocate(e entry, from, to object) error {
	if r.move && from.bucket == to.bucket && !e.isMarker() && !r.noRename.Load() {
		_, err := r.S3.RenameObject(r.ctx, &s3.RenameObjectInput{Bucket: &to.bucket, Key: &to.key, RenameSource: aws.String("/" + from.source()), DestinationIfNoneMatch: aws.String("*")})
		if statusOf(err) != http.StatusBadRequest && !hasCode(err, "NotImplemented") { // as with versions, and in a filesystem
			return err
		}
		r.noRename.Store(true)
	}
	ctx := s3api.WithSafeguards(r.ctx, s3api.Safeguards{
		KeepNull: &machine.KeepNull{Except: machine.Current},
		Pin:      when(r.move && !e.isMarker(), &s3api.Pin{Bucket: from.bucket, Key: from.key}),
	})
	head, err := r.S3.HeadObject(ctx, &s3.HeadObjectInput{Bucket: &from.bucket, Key: &from.key})
	if err != nil {
		return err
	}
	if err := r.checkLeavesNoLock(from); err != nil { // one since the check; the pin notices a later one
		return err
	}
	etag, err := from.copyTo(ctx, to, head, r.taken == "replace")
	if isFolder(from.key) && aws.ToInt64(head.ContentLength) == 0 { // folders merge
		err = unless(err, "PreconditionFailed")
	}
	if err != nil || !r.move {
		return err
	}
	copied, err := r.S3.HeadObject(r.ctx, &s3.HeadObjectInput{Bucket: &to.bucket, Key: &to.key, IfMatch: etag})
	if err != nil || aws.ToInt64(copied.ContentLength) != aws.ToInt64(head.ContentLength) {
		return conflict("The copy of %s could not be confirmed, so the original stays.", from.key)
	}
	_, err = r.S3.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &from.bucket, Key: &from.key, IfMatch: head.ETag, IfMatchLastModifiedTime: when(!e.isMarker(), head.LastModified)})
	if hasCode(err, "PreconditionFailed") {
		return conflict("%s changed after it was copied, so both it and the copy stay.", from.key)
	}
	return when[error](err != nil, remark{from.key + " was copied, but may still be in its old place too.", err})
}

// source names the object in the request of a copy.
func (o object) source() string {
	return o.bucket + "/" + strings.ReplaceAll(url.QueryEscape(o.key), "+", "%20") + when(o.version != "", "?versionId="+url.QueryEscape(o.version))
}

// copyTo copies the object as head describes it, and returns the ETag of the copy.
func (o object) copyTo(ctx context.Context, to object, head *s3.HeadObjectOutput, replace bool) (etag *string, err error) {
	free := when(!replace, aws.String("*"))
	if aws.ToInt64(head.ContentLength) > maxCopy {
		return o.copyInParts(ctx, to, head, free)
	}
	kmsContext, err := o.encryptionContext(head)
	if err != nil {
		return nil, err
	}
	out, err := o.S3.CopyObject(ctx, &s3.CopyObjectInput{
		Bucket: &to.bucket, Key: &to.key, CopySource: aws.String(o.source()), CopySourceIfMatch: head.ETag, IfNoneMatch: free,
		StorageClass: head.StorageClass, SSEKMSKeyId: head.SSEKMSKeyId, ServerSideEncryption: to.algorithmOfCopy(head), BucketKeyEnabled: bucketKeyOf(head),
		SSEKMSEncryptionContext: optional(kmsContext),
		WebsiteRedirectLocation: head.WebsiteRedirectLocation,
	})
	if err != nil {
		return nil, err
	}
	if out.CopyObjectResult == nil || out.CopyObjectResult.ETag == nil {
		return nil, errUnconfirmed
	}
	return out.CopyObjectResult.ETag, nil
}

var errUnconfirmed = &refusal{http.StatusServiceUnavailable, "S3 did not confirm the copy."}

func (o object) beginCopy(ctx context.Context, to object, head *s3.HeadObjectOutput) (*s3.CreateMultipartUploadOutput, error) {
	kmsContext, err := o.encryptionContext(head)
	if err != nil {
		return nil, err
	}
	tagged, err := o.S3.GetObjectTagging(ctx, &s3.GetObjectTaggingInput{Bucket: &o.bucket, Key: &o.key, VersionId: optional(o.version)})
	if err != nil {
		return nil, err
	}
	tags := url.Values{}
	for _, t := range tagged.TagSet {
		tags.Set(aws.ToString(t.Key), aws.ToString(t.Value))
	}
	expires, _ := http.ParseTime(aws.ToString(head.ExpiresString)) // most objects have none
	return o.S3.CreateMultipartUpload(ctx, &s3.CreateMultipartUploadInput{
		Bucket: &to.bucket, Key: &to.key, Metadata: head.Metadata, Tagging: optional(tags.Encode()), Expires: optional(expires),
		ContentType: head.ContentType, ContentEncoding: head.ContentEncoding, ContentLanguage: head.ContentLanguage,
		ContentDisposition: head.ContentDisposition, CacheControl: head.CacheControl, WebsiteRedirectLocation: head.WebsiteRedirectLocation,
		StorageClass: head.StorageClass, SSEKMSKeyId: head.SSEKMSKeyId, ServerSideEncryption: to.algorithmOfCopy(head), BucketKeyEnabled: bucketKeyOf(head),
		SSEKMSEncryptionContext: optional(kmsContext),
	})
}

func (o object) copyInParts(ctx context.Context, to object, head *s3.HeadObjectOutput, free *string) (etag *string, err error) {
	begun, err := o.beginCopy(ctx, to, head)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			_ = to.abort(aws.ToString(begun.UploadId)) // the first error matters
		}
	}()
	size := aws.ToInt64(head.ContentLength)
	partSize := max(copyPart, (size+maxParts-1)/maxParts)
	parts := &types.CompletedMultipartUpload{}
	for at := int64(0); at < size; at += partSize {
		number := aws.Int32(int32(len(parts.Parts) + 1))
		out, err := o.S3.UploadPartCopy(ctx, &s3.UploadPartCopyInput{
			Bucket: &to.bucket, Key: &to.key, UploadId: begun.UploadId, PartNumber: number,
			CopySource: aws.String(o.source()), CopySourceIfMatch: head.ETag, CopySourceRange: aws.String(fmt.Sprintf("bytes=%d-%d", at, min(at+partSize, size)-1)),
		})
		if err != nil || out.CopyPartResult == nil {
			return nil, cmp.Or[error](err, errUnconfirmed)
		}
		parts.Parts = append(parts.Parts, types.CompletedPart{PartNumber: number, ETag: out.CopyPartResult.ETag})
	}
	out, err := o.S3.CompleteMultipartUpload(ctx, &s3.CompleteMultipartUploadInput{Bucket: &to.bucket, Key: &to.key, UploadId: begun.UploadId, MultipartUpload: parts, IfNoneMatch: free})
	if err != nil || out.ETag == nil {
		return nil, cmp.Or[error](err, errUnconfirmed)
	}
	return out.ETag, nil
}
