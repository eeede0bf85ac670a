package migrate

import (
	"context"
	"crypto/md5"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

const (
	// partsAtOnce is how many parts of one object are in flight.
	partsAtOnce = 8
	// evenPart is the least size of the parts of an object whose own are not known.
	evenPart = 32 << 20
)

// partCount returns N for the ETag "hash-N", else 0.
func partCount(etag string) int {
	_, count, _ := strings.Cut(etag, "-")
	if n, err := strconv.Atoi(count); err == nil && n <= machine.MaxParts {
		return n
	}
	return 0
}

// sendParts copies the version with a multipart upload. An upload that it leaves behind is
// continued by the next run.
func (t *transfer) sendParts(ctx context.Context) error {
	h, err := t.do(ctx, t.From, t.sourceRequest(http.MethodHead, t.from, ""), nil)
	if err != nil {
		return sourceError(err)
	}
	if err := t.checkVersion(h); err != nil {
		return err
	}
	create := t.clusterRequest(http.MethodPost, t.pair, "uploads")
	kms, err := t.describeObject(ctx, create.Header, h, true)
	if err != nil {
		return err
	}
	spans, own, err := t.layout(ctx)
	if err != nil {
		return err
	}
	t.twice = t.twice || kms || !own
	id, err := t.beginUpload(ctx, create)
	if err != nil {
		return fmt.Errorf("write it to the cluster: %w", err)
	}
	etags, err := t.uploadParts(ctx, id, spans)
	if err != nil {
		return err
	}
	differs := own && !kms && multipartETag(etags) != t.from.ETag
	if differs && !t.twice {
		t.abort(ctx, t.from.Key, id)
		return errETag
	}
	if err := t.complete(ctx, id, etags); err != nil {
		return fmt.Errorf("write it to the cluster: %w", err)
	}
	if differs {
		t.reportETag()
	}
	return nil
}

// layout returns the parts in which the version was uploaded. If the source does not tell them, or
// they are not valid in S3, it returns even ones.
func (t *transfer) layout(ctx context.Context) (spans []span, own bool, err error) {
	size, off := t.from.Size, int64(0)
	for i, n := 1, partCount(t.from.ETag); i <= n; i++ {
		r := t.sourceRequest(http.MethodHead, t.from, "")
		r.Query.Set("partNumber", strconv.Itoa(i))
		h, err := t.do(ctx, t.From, r, nil)
		if temporary(err) {
			return nil, false, sourceError(err)
		}
		part, _ := strconv.ParseInt(h.Get("Content-Length"), 10, 64)
		if err != nil || part == 0 && size > 0 || part > machine.MaxSingle || i < n && (part < machine.MinPart || off+part >= size) {
			break
		}
		spans, off = append(spans, span{off, part}), off+part
		if i == n && off == size {
			return spans, true, nil
		}
	}
	spans = nil
	for off, part := int64(0), max(evenPart, size/machine.MaxParts+1); off < size || spans == nil; off += part {
		spans = append(spans, span{off, min(part, size-off)})
	}
	return spans, false, nil
}

func multipartETag(parts []string) string {
	h := md5.New()
	for _, etag := range parts {
		sum, _ := hex.DecodeString(etag) // anything else gives another ETag, as it should
		h.Write(sum)
	}
	return fmt.Sprintf("%x-%d", h.Sum(nil), len(parts))
}

// beginUpload returns an earlier run's upload of the same version, or a new one.
func (t *transfer) beginUpload(ctx context.Context, create s3client.Request) (id string, err error) {
	i := t.describe()
	i.Resume = crc32.ChecksumIEEE(fmt.Append(nil, create.Header, t.twice))
	err = t.eachUpload(ctx, t.from.Key, func(key, upload string, resume uint32) bool {
		if key == t.from.Key && resume == i.Resume {
			id = upload
		}
		return id == "" && key == t.from.Key
	})
	if err != nil || id != "" {
		return id, err
	}
	var created struct{ UploadId string }
	create.Header.Set(wire.ImportHeader, wire.Format(i))
	_, err = t.do(ctx, t.cluster(), create, &created)
	return created.UploadId, err
}

// eachUpload visits the open uploads that migrations began, until visit returns false.
func (b *bucket) eachUpload(ctx context.Context, prefix string, visit func(key, id string, resume uint32) bool) error {
	for keyMarker, idMarker := "", ""; ; {
		var page struct {
			Upload      []struct{ Key, UploadId string }
			IsTruncated bool
		}
		q := query("uploads", "prefix", prefix, "encoding-type", "url", "key-marker", keyMarker, "upload-id-marker", idMarker)
		if _, err := b.do(ctx, b.cluster(), s3client.Request{Method: http.MethodGet, Bucket: b.target, Query: q}, &page); err != nil {
			return err
		}
		for _, u := range page.Upload {
			keyMarker, _ = url.QueryUnescape(u.Key) // the cluster has encoded it
			idMarker = u.UploadId
			id, _ := machine.ParseUploadID(u.UploadId)
			if resume, ours := id.Import(); ours && !visit(keyMarker, u.UploadId, resume) {
				return nil
			}
		}
		if !page.IsTruncated {
			return nil
		}
	}
}

// abort gives an upload up. If that fails, the end of a later run does it.
func (b *bucket) abort(ctx context.Context, key, id string) {
	_ = b.write(ctx, s3client.Request{Method: http.MethodDelete, Bucket: b.target, Key: key, Query: query("", "uploadId", id)})
}

// uploadParts sends the parts that the upload lacks, and returns the ETags of all.
func (t *transfer) uploadParts(ctx context.Context, id string, spans []span) ([]string, error) {
	etags, err := t.uploadedParts(ctx, id, spans)
	if err != nil {
		return nil, fmt.Errorf("list its parts in the cluster: %w", err)
	}
	tasks, ctx := errgroup.WithContext(ctx)
	tasks.SetLimit(partsAtOnce)
	for i := 0; i < len(spans) && ctx.Err() == nil; i++ {
		if etags[i] != "" {
			t.count(spans[i].size)
			continue
		}
		tasks.Go(func() error {
			return t.stream(ctx, func() (err error) {
				etags[i], err = t.uploadPart(ctx, id, i+1, &spans[i])
				return err
			})
		})
	}
	tasks.Go(ctx.Err) // the loop may have ended early
	return etags, tasks.Wait()
}

func (t *transfer) uploadedParts(ctx context.Context, id string, spans []span) ([]string, error) {
	etags := make([]string, len(spans))
	for marker := ""; ; {
		var page struct {
			Part []struct {
				PartNumber int
				Size       int64
				ETag       string
			}
			IsTruncated          bool
			NextPartNumberMarker string
		}
		r := s3client.Request{Method: http.MethodGet, Bucket: t.target, Key: t.from.Key, Query: query("", "uploadId", id, "part-number-marker", marker)}
		if _, err := t.do(ctx, t.cluster(), r, &page); err != nil {
			return nil, err
		}
		for _, p := range page.Part {
			if p.PartNumber <= len(spans) && p.Size == spans[p.PartNumber-1].size {
				etags[p.PartNumber-1] = strings.Trim(p.ETag, `"`)
			}
		}
		marker = page.NextPartNumberMarker
		if !page.IsTruncated {
			return etags, nil
		}
	}
}

func (t *transfer) uploadPart(ctx context.Context, id string, number int, s *span) (string, error) {
	resp, err := t.open(ctx, s)
	if err != nil {
		return "", err
	}
	defer func() { resp.Body.Close() }()
	var sum []byte
	if t.twice {
		sum, resp, err = t.digest(ctx, resp, s)
		if err != nil {
			return "", err
		}
	}
	q := query("", "uploadId", id, "partNumber", strconv.Itoa(number))
	return t.upload(ctx, s3client.Request{Method: http.MethodPut, Bucket: t.target, Key: t.from.Key, Query: q, Header: http.Header{}}, resp, sum)
}

func (t *transfer) complete(ctx context.Context, id string, etags []string) error {
	w := s3xml.NewWriter("CompleteMultipartUpload")
	for i, etag := range etags {
		w.Open("Part")
		w.Int("PartNumber", int64(i+1))
		w.Text("ETag", etag)
		w.Close()
	}
	r := t.clusterRequest(http.MethodPost, t.pair, "")
	r.Query.Set("uploadId", id)
	t.setCondition(r.Header)
	r.Document = w.Bytes()
	return t.write(ctx, r)
}
