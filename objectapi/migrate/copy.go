package migrate

import (
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
)

// errETag says that the bytes that the source sent do not yield its ETag.
var errETag = permanent{errors.New("its bytes do not match its ETag")}

var errLength = errors.New("the source sends another length")

// storedHeaders are kept with an object, beside its user metadata.
var storedHeaders = []string{
	"Content-Type", "Cache-Control", "Content-Disposition", "Content-Encoding", "Content-Language", "Expires", "X-Amz-Website-Redirect-Location",
}

// storageClasses are kept. MinIO's own classes and tiers become STANDARD.
var storageClasses = []string{"STANDARD_IA", "ONEZONE_IA", "INTELLIGENT_TIERING", "GLACIER_IR", "GLACIER", "DEEP_ARCHIVE"}

// transfer is the copying of one version.
type transfer struct {
	*bucket
	pair
	// twice is set if the ETag cannot verify the bytes, which are then read twice.
	twice      bool
	want, sent attributes
	counted    atomic.Int64 // the bytes that it has added to the progress
}

// copy makes the pair's version in the cluster.
func (b *bucket) copy(ctx context.Context, x pair) (err error) {
	t := &transfer{bucket: b, pair: x}
	defer func() { b.Progress.moving.Add(-t.counted.Load()) }()
	switch {
	case x.replaces != nil && b.unproven:
		return errConflict
	case x.goesBack() && !b.SourceIsCurrent:
		b.sawOlder.Store(true)
		b.Progress.passed(x.from, &b.Progress.Kept)
		b.Report(b.about(x, "restored", Withheld("its copy is kept", "that is newer")))
		return nil
	case x.replaces != nil && importedAttributes(x.replaces).protected():
		b.Progress.passed(x.from, &b.Progress.Unchanged)
		b.Report(b.about(x, "lock", "it is replaced in the source, and its older copy is kept because of a retention or legal hold"))
		return nil
	case x.replaces != nil && !x.replaces.marker() && x.from.marker() && b.NoDelete:
		b.Progress.passed(x.from, &b.Progress.Kept)
		return nil
	case x.from.marker():
		err = b.write(ctx, b.clusterRequest(http.MethodDelete, x, ""))
	case b.DryRun:
		err = t.stream(ctx, func() error { return t.probe(ctx) })
	default:
		err = t.run(ctx)
	}
	if s3client.Status(err) == http.StatusPreconditionFailed {
		err = b.checkCopied(ctx, x)
	}
	if err != nil {
		return err
	}
	b.Progress.passed(x.from, &b.Progress.Copied)
	b.Progress.CopiedBytes.Add(x.from.Size)
	return nil
}

// checkCopied tells why the cluster has rejected a version: it has it from a request whose response
// was lost, or a client has written the key meanwhile.
func (b *bucket) checkCopied(ctx context.Context, x pair) error {
	versions, err := b.clusterListing().versionsOf(ctx, x.from.Key)
	if err != nil {
		return fmt.Errorf("list the cluster: %w", err)
	}
	if len(compare([]version{*x.from}, versions).present) == 0 {
		return errConflict
	}
	return nil
}

// probe is the transfer of a dry run. It reads one byte, to meet the errors and findings of a run.
func (t *transfer) probe(ctx context.Context) error {
	resp, err := t.open(ctx, &span{0, 1})
	if errors.Is(err, errLength) { // the source ignores ranges
		resp, err = t.open(ctx, nil)
	}
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, _ = io.CopyN(io.Discard, resp.Body, 2) // to its end, so that the connection is used again
	_, err = t.describeObject(ctx, http.Header{}, resp.Header, true)
	return err
}

func (t *transfer) run(ctx context.Context) error {
	send := t.sendWhole
	if partCount(t.from.ETag) > 0 || t.from.Size > machine.MaxSingle {
		send = t.sendParts
	}
	err := send(ctx)
	if errors.Is(err, errETag) {
		t.twice = true
		err = send(ctx)
	}
	if err != nil || t.sent.equal(t.want) {
		return err
	}
	x := t.pair
	x.to = &version{Key: x.from.Key, ID: x.id.String(), Imported: &wire.Imported{Source: x.from.ID, Position: x.id.String()}}
	if x.from.ID == nullID {
		x.to.ID = nullID
	}
	return t.setAttributes(ctx, x, t.sent, t.want)
}

func (t *transfer) sendWhole(ctx context.Context) error {
	listed, _ := hex.DecodeString(t.from.ETag)
	var sum []byte
	var kms bool
	err := t.stream(ctx, func() error {
		resp, err := t.open(ctx, nil)
		if err != nil {
			return err
		}
		defer func() { resp.Body.Close() }()
		r := t.clusterRequest(http.MethodPut, t.pair, "")
		t.setCondition(r.Header)
		kms, err = t.describeObject(ctx, r.Header, resp.Header, resp.Header.Get("X-Amz-Tagging-Count") != "")
		if err != nil {
			return err
		}
		sum = listed
		if t.twice || kms || len(listed) != md5.Size {
			t.twice = true
			sum, resp, err = t.digest(ctx, resp, nil)
			if err != nil {
				return err
			}
		}
		_, err = t.upload(ctx, r, resp, sum)
		if s3client.Code(err) == "BadDigest" && !t.twice {
			return errETag
		}
		return err
	})
	if err == nil && !kms && len(listed) == md5.Size && !slices.Equal(sum, listed) {
		t.reportETag()
	}
	return err
}

// setCondition makes a write fail if another run has written the object since it was listed. A
// claim does not stop the uploads that are already in flight.
func (t *transfer) setCondition(h http.Header) {
	switch {
	case t.from.ID != nullID || !t.alone:
	case t.replaces == nil || t.replaces.marker():
		h.Set("If-None-Match", "*")
	case t.replaces.ETag != "":
		h.Set("If-Match", `"`+t.replaces.ETag+`"`)
	}
}

func (t *transfer) reportETag() {
	t.Report(Finding{
		Bucket: t.name, Key: t.from.Key, Version: strings.TrimPrefix(t.from.ID, nullID),
		Problem: "its ETag is not the MD5 of its bytes, so it may be damaged in the source; it is copied as two reads returned it",
	})
}

// stream runs a step that moves bytes, with retries and within the limit on parallel transfers.
func (t *transfer) stream(ctx context.Context, step func() error) error {
	if err := t.streams.Acquire(ctx, 1); err != nil {
		return err
	}
	defer t.streams.Release(1)
	return t.retrying(ctx, step)
}

// span is a range of an object's bytes.
type span struct{ off, size int64 }

// open reads the version from the source; all of it if s is nil.
func (t *transfer) open(ctx context.Context, s *span) (*http.Response, error) {
	r := t.sourceRequest(http.MethodGet, t.from, "")
	size := t.from.Size
	if s != nil && s.size < size {
		size = s.size
		r.Header.Set("Range", fmt.Sprintf("bytes=%d-%d", s.off, s.off+s.size-1))
	}
	resp, err := t.From.Stream(ctx, r)
	if err != nil {
		return nil, sourceError(err)
	}
	err = t.checkVersion(resp.Header)
	if err == nil && resp.ContentLength >= 0 && resp.ContentLength != size {
		err = permanent{fmt.Errorf("%w: %d bytes in place of %d", errLength, resp.ContentLength, size)}
	}
	if err != nil {
		resp.Body.Close()
		return nil, err
	}
	resp.ContentLength = size
	return resp, nil
}

func (t *transfer) checkVersion(h http.Header) error {
	if etag := strings.Trim(h.Get("ETag"), `"`); etag != "" && t.from.ETag != "" && etag != t.from.ETag {
		return errChanged
	}
	return nil
}

func sourceError(err error) error {
	switch status := s3client.Status(err); {
	case status == http.StatusNotFound && s3client.Code(err) != "NoSuchBucket", status == http.StatusMethodNotAllowed:
		return errChanged
	case s3client.Code(err) == "InvalidObjectState":
		return fmt.Errorf("it is archived; restore it in the source first: %w", err)
	case status == http.StatusBadRequest && !temporary(err):
		return fmt.Errorf("the source does not serve it; if it is encrypted with SSE-C, copy it with its key: %w", err)
	}
	return fmt.Errorf("read it from the source: %w", err)
}

// digest returns the MD5 of a response's body, and a second response with the same bytes. After an
// error it returns the first response.
func (t *transfer) digest(ctx context.Context, first *http.Response, s *span) ([]byte, *http.Response, error) {
	h := md5.New()
	if _, err := io.CopyN(h, first.Body, first.ContentLength); err != nil {
		return nil, first, sourceError(err)
	}
	second, err := t.open(ctx, s)
	if err != nil {
		return nil, first, err
	}
	first.Body.Close()
	return h.Sum(nil), second, nil
}

// upload sends a response's body to the cluster, which checks it against sum unless that is nil.
func (t *transfer) upload(ctx context.Context, r s3client.Request, from *http.Response, sum []byte) (etag string, err error) {
	if sum != nil {
		r.Header.Set("Content-Md5", base64.StdEncoding.EncodeToString(sum))
	}
	r.Stream, r.Size = from.Body, from.ContentLength
	h, err := t.cluster().Do(ctx, r, nil)
	if err != nil {
		return "", fmt.Errorf("write it to the cluster: %w", err)
	}
	t.count(r.Size)
	return strings.Trim(h.Get("ETag"), `"`), nil
}

// count shows the progress within a large object.
func (t *transfer) count(n int64) {
	t.counted.Add(n)
	t.Progress.moving.Add(n)
}

// describeObject sets the headers that make an object like the source's, and reports whether that
// is encrypted with a KMS key.
func (t *transfer) describeObject(ctx context.Context, to, from http.Header, mayHaveTags bool) (kms bool, err error) {
	for name, values := range from {
		if strings.HasPrefix(name, "X-Amz-Meta-") || slices.Contains(storedHeaders, name) {
			to[name] = values
		}
	}
	if class := from.Get("X-Amz-Storage-Class"); !t.minio && slices.Contains(storageClasses, class) {
		to.Set("X-Amz-Storage-Class", class)
	} else if class != "" && class != "STANDARD" {
		t.classLost.Do(func() { t.note("storage classes such as %s are not copied; their objects become STANDARD", class) })
	}
	// Without a header the bucket's default would apply, which may be KMS by now.
	kms = usesKMS(from)
	if kms {
		t.reportKMS()
		to.Set(encryptionHeader, "aws:kms")
	} else if from.Get(encryptionHeader) != "" || t.defaultsToKMS {
		to.Set(encryptionHeader, "AES256")
	}
	mayHaveTags = mayHaveTags || !t.tagsRead.Load() // AWS counts them only for a key that may read them
	t.want, err = t.attributesOf(ctx, t.from, mayHaveTags)
	if err == nil {
		t.sent = t.want.setHeaders(to)
	}
	return kms, err
}

const encryptionHeader = "X-Amz-Server-Side-Encryption"

func usesKMS(h http.Header) bool { return strings.HasPrefix(h.Get(encryptionHeader), "aws:kms") }
