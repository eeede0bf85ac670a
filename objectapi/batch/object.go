package batch

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"cairn/objectapi/s3client"
)

// chunk is how much of a manifest is fetched at a time, in bytes.
const chunk = 1 << 20

// object reads an object from an offset on, chunk by chunk, so that no request stays open while
// tasks run. All chunks are of one ETag.
type object struct {
	ctx                  context.Context // for the life of the reader
	client               s3client.Client
	bucket, key, version string
	etag                 string // without quotes; empty: whichever the first chunk has
	off                  int64
	buffered             []byte
	ended                bool
	failed               error // why the last fetch failed, to tell that from bad contents
}

func (o *object) Read(p []byte) (int, error) {
	if len(o.buffered) == 0 && !o.ended {
		if o.failed = o.fetch(); o.failed != nil {
			return 0, o.failed
		}
	}
	if len(o.buffered) == 0 {
		return 0, io.EOF
	}
	n := copy(p, o.buffered)
	o.buffered = o.buffered[n:]
	return n, nil
}

func (o *object) fetch() error {
	r := s3client.Request{Method: http.MethodGet, Bucket: o.bucket, Key: o.key, Header: http.Header{}}
	r.Header.Set("Range", fmt.Sprintf("bytes=%d-%d", o.off, o.off+chunk-1))
	if o.etag != "" {
		r.Header.Set("If-Match", `"`+o.etag+`"`)
	}
	if o.version != "" {
		r.Query = url.Values{"versionId": {o.version}}
	}
	resp, err := o.client.Open(o.ctx, r)
	if s3client.Status(err) == http.StatusRequestedRangeNotSatisfiable {
		o.ended = true
		return nil
	}
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(io.LimitReader(resp.Body, chunk))
	if err != nil {
		return err
	}
	o.etag = cmp.Or(o.etag, bare(resp.Header.Get("ETag")))
	o.buffered, o.off, o.ended = b, o.off+int64(len(b)), len(b) < chunk
	return nil
}

// explain returns why the object could not be read or understood: a [*Failure], unless it may
// work another time.
func (o *object) explain(err error) error {
	name := "s3://" + o.bucket + "/" + o.key
	switch {
	case o.failed == nil:
		return fail("InvalidManifestContent", "%s: %v", name, err)
	case s3client.Temporary(o.failed):
		return fmt.Errorf("read %s: %w", name, o.failed)
	case s3client.Status(o.failed) == http.StatusPreconditionFailed:
		return fail("ManifestETagMismatch", "%s has not the ETag %s.", name, o.etag)
	}
	return fail("ManifestNotReadable", "%s: %v", name, o.failed)
}

func bare(etag string) string { return strings.Trim(etag, `"`) }
