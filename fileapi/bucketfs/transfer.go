package bucketfs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"path"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/internal/uri"
	"github.com/cairn-storage/cairn/store"
)

// Sizes of requests, in bytes.
const (
	putSize  = 16 << 20 // the largest object that goes up in one piece, and a part of others
	copySize = 5 << 30  // the largest that S3 copies in one piece
	maxParts = 10000
	together = 4 // requests for parts of one object at a time
)

// condition is what an object must be to be replaced. The zero value wants nothing.
type condition struct{ match, noneMatch *string }

// unchanged wants an object to be what was seen last: nothing, if the tag is empty.
func unchanged(tag string) condition {
	if tag == "" {
		return condition{noneMatch: aws.String("*")}
	}
	return condition{match: &tag}
}

// get reads len(p) bytes of an object that has a tag. A connection that is lost on the way is
// no error until it was tried again some times.
func (fs *FS) get(ctx context.Context, key, tag string, p []byte, off int64) error {
	const tries = 5
	for try := 1; ; try++ {
		n, err := fs.getOnce(ctx, key, tag, p, off)
		if err == nil || try == tries || ctx.Err() != nil || !store.Is(err, store.KindUnavailable) {
			return err
		}
		p, off = p[n:], off+int64(n)
	}
}

func (fs *FS) getOnce(ctx context.Context, key, tag string, p []byte, off int64) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	out, err := fs.cfg.Client.GetObject(ctx, &s3.GetObjectInput{
		Bucket: &fs.cfg.Bucket, Key: &key, IfMatch: &tag, Range: aws.String(fmt.Sprintf("bytes=%d-%d", off, off+int64(len(p))-1)),
	})
	if err != nil {
		return 0, fs.failed("read", key, err)
	}
	defer out.Body.Close()
	n, err := io.ReadFull(out.Body, p)
	return n, fs.failed("read", key, err)
}

// put stores an object with the bytes of a body and returns its tag. It is there as a whole or
// not at all.
func (fs *FS) put(ctx context.Context, key string, body io.ReaderAt, o *object, c condition) (tag string, err error) {
	keep, err := fs.preserve(ctx, key, o, true)
	if err != nil {
		return "", err
	}
	if o.size > putSize {
		size := max(putSize, (o.size+maxParts-1)/maxParts)
		return fs.inParts(ctx, key, o, c, keep, size, func(ctx context.Context, id *string, no int32, off, n int64) (*string, error) {
			out, err := fs.cfg.Client.UploadPart(ctx, &s3.UploadPartInput{
				Bucket: &fs.cfg.Bucket, Key: &key, UploadId: id, PartNumber: &no, Body: io.NewSectionReader(body, off, n),
			})
			if err != nil {
				return nil, err
			}
			return out.ETag, nil
		})
	}
	out, err := fs.cfg.Client.PutObject(ctx, &s3.PutObjectInput{
		Bucket: &fs.cfg.Bucket, Key: &key, Body: io.NewSectionReader(body, 0, o.size), Metadata: o.metadata(isDirKey(key)),
		ContentType: o.typeFor(key), CacheControl: o.cache, ContentDisposition: o.disposition, ContentEncoding: o.encoding,
		ContentLanguage: o.language, StorageClass: o.class, IfMatch: c.match, IfNoneMatch: c.noneMatch,
	}, keep)
	if err != nil {
		return fs.answered(ctx, key, o, fs.failed("write", key, err))
	}
	return aws.ToString(out.ETag), nil
}

// copy has S3 copy an object that has the tag of o, with the attributes of o, and returns the
// tag of the copy.
func (fs *FS) copy(ctx context.Context, from, to string, o *object, c condition) (tag string, err error) {
	source := string(uri.AppendEncodedPath(nil, fs.cfg.Bucket+"/"+from))
	keep, err := fs.preserve(ctx, from, o, o.size > fs.copySize) // CopyObject keeps the tags itself
	if err != nil {
		return "", err
	}
	o = o.renamed(from, to)
	if o.size > fs.copySize {
		return fs.inParts(ctx, to, o, c, keep, fs.copySize, func(ctx context.Context, id *string, no int32, off, n int64) (*string, error) {
			out, err := fs.cfg.Client.UploadPartCopy(ctx, &s3.UploadPartCopyInput{
				Bucket: &fs.cfg.Bucket, Key: &to, UploadId: id, PartNumber: &no, CopySource: &source, CopySourceIfMatch: &o.tag,
				CopySourceRange: aws.String(fmt.Sprintf("bytes=%d-%d", off, off+n-1)),
			})
			if err != nil {
				return nil, err
			}
			return out.CopyPartResult.ETag, nil
		})
	}
	out, err := fs.cfg.Client.CopyObject(ctx, &s3.CopyObjectInput{
		Bucket: &fs.cfg.Bucket, Key: &to, CopySource: &source, CopySourceIfMatch: &o.tag, MetadataDirective: types.MetadataDirectiveReplace,
		Metadata: o.metadata(isDirKey(to)), ContentType: o.typeFor(to), CacheControl: o.cache, ContentDisposition: o.disposition,
		ContentEncoding: o.encoding, ContentLanguage: o.language, StorageClass: o.class, IfMatch: c.match, IfNoneMatch: c.noneMatch,
	}, keep)
	if err != nil {
		return fs.answered(ctx, to, o, fs.failed("copy", from, err))
	}
	return aws.ToString(out.CopyObjectResult.ETag), nil
}

// inParts stores an object of several parts. part brings one and returns its tag.
func (fs *FS) inParts(ctx context.Context, key string, o *object, c condition, keep func(*s3.Options), size int64,
	part func(ctx context.Context, id *string, no int32, off, n int64) (*string, error),
) (tag string, err error) {
	up, err := fs.cfg.Client.CreateMultipartUpload(ctx, &s3.CreateMultipartUploadInput{
		Bucket: &fs.cfg.Bucket, Key: &key, Metadata: o.metadata(false), ContentType: o.typeFor(key), CacheControl: o.cache,
		ContentDisposition: o.disposition, ContentEncoding: o.encoding, ContentLanguage: o.language, StorageClass: o.class,
	}, keep)
	if err != nil {
		return "", fs.failed("write", key, err)
	}
	parts := make([]types.CompletedPart, (o.size+size-1)/size)
	g, partCtx := errgroup.WithContext(ctx)
	g.SetLimit(together)
	for i := range parts {
		g.Go(func() error {
			no, off := int32(i+1), int64(i)*size
			tag, err := part(partCtx, up.UploadId, no, off, min(size, o.size-off))
			parts[i] = types.CompletedPart{PartNumber: &no, ETag: tag}
			return err
		})
	}
	if err = g.Wait(); err == nil {
		var out *s3.CompleteMultipartUploadOutput
		out, err = fs.cfg.Client.CompleteMultipartUpload(ctx, &s3.CompleteMultipartUploadInput{
			Bucket: &fs.cfg.Bucket, Key: &key, UploadId: up.UploadId, MultipartUpload: &types.CompletedMultipartUpload{Parts: parts},
			IfMatch: c.match, IfNoneMatch: c.noneMatch,
		})
		if err == nil {
			return aws.ToString(out.ETag), nil
		}
	}
	_, gone := fs.cfg.Client.AbortMultipartUpload(ctx, &s3.AbortMultipartUploadInput{Bucket: &fs.cfg.Bucket, Key: &key, UploadId: up.UploadId})
	return fs.answered(ctx, key, o, fs.failed("write", key, errors.Join(err, gone)))
}

// answered looks closer at a write that was refused because the object has changed: it may
// have been this very write, whose first answer was lost.
func (fs *FS) answered(ctx context.Context, key string, o *object, err error) (tag string, _ error) {
	if !store.Is(err, store.KindPrecondition) && !absent(err) {
		return "", err
	}
	now, headErr := fs.head(ctx, key, false)
	if headErr == nil && now != nil && now.size == o.size && now.mtime == o.mtime &&
		now.mode == o.mode && now.uid == o.uid && now.gid == o.gid {
		return now.tag, nil
	}
	return "", &store.Error{
		Op: "write", Kind: store.KindPrecondition, Resource: fs.where(key), Err: err,
		Hint: "another client changed the object after it was opened here, and that version is kept: open it again",
	}
}

// delete removes an object; one that is not there is no error. With a tag it removes only the
// object that has it: what another client has put in its place stays.
func (fs *FS) delete(ctx context.Context, key, tag string) error {
	in := &s3.DeleteObjectInput{Bucket: &fs.cfg.Bucket, Key: &key}
	if tag != "" {
		in.IfMatch = &tag
	}
	_, err := fs.cfg.Client.DeleteObject(ctx, in)
	if err = fs.failed("remove", key, err); absent(err) || store.Is(err, store.KindPrecondition) {
		return nil
	}
	return err
}

func isDirKey(key string) bool { return strings.HasSuffix(key, "/") }

// typeFor returns the content type of an object, if it has none, that of its name.
func (o *object) typeFor(key string) *string {
	if o.kind != nil || isDirKey(key) {
		return o.kind
	}
	if t := mime.TypeByExtension(path.Ext(key)); t != "" {
		return &t
	}
	return nil
}
