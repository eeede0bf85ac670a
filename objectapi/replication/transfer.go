package replication

import (
	"cmp"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"

	"github.com/cairn-storage/cairn/internal/outbound"
	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/checksum"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/sse"
)

// markHeader is metadata that a plain store keeps with a copy: the id of its version.
const markHeader = "X-Amz-Meta-Cairn-Version-Id"

// transfer brings one version to one destination. Every step of it may be repeated.
type transfer struct {
	*run
	to   *link
	rule *Rule
	key  string
	v    *machine.Record
	// carried are the revisions of the attributes that went with the data. The others follow it.
	carried machine.Revisions
}

// send sends the version if data is set, and then those attributes that the destination may lack.
// An error is a [*refusal] if it is for good.
func (t *transfer) send(ctx context.Context, data bool) error {
	if err := t.authorize(ctx); err != nil {
		return err
	}
	if !t.to.cairn {
		there, exists, err := t.currentOfPlain(ctx)
		order := there.Compare(t.v.Version)
		// Only the current object can be named there, and an older one must not cover it.
		if err != nil || order > 0 || order < 0 && !data || t.v.Marker && !exists {
			return err
		}
		data = order < 0
	}
	if t.v.Marker {
		return judge("DstDelObjNotPermitted", t.do(ctx, t.request(http.MethodDelete, nil, t.v.Revised), nil))
	}
	fresh := false
	if data {
		err := t.sendData(ctx)
		if fresh = err == nil; !fresh && !(t.to.cairn && s3client.Status(err) == http.StatusPreconditionFailed) {
			return judge("DstPutObjectNotPermitted", err)
		}
	}
	return t.sendAttributes(ctx, fresh)
}

// currentOfPlain returns which version the key of a plain store is a copy of: the zero value if
// none.
func (t *transfer) currentOfPlain(ctx context.Context) (v machine.VersionID, exists bool, err error) {
	h, err := t.to.client.Do(ctx, t.request(http.MethodHead, nil, t.v.Revised), nil)
	if s3client.Status(err) == http.StatusBadRequest { // it has no body to say why
		get := t.request(http.MethodGet, nil, t.v.Revised)
		get.Header.Set("Range", "bytes=0-0")
		if why := t.do(ctx, get, nil); outbound.Classify(s3client.Status(why), s3client.Code(why)) != outbound.Permanent || s3client.Status(why) == 0 {
			return v, false, cmp.Or(why, err)
		}
	}
	switch status := s3client.Status(err); {
	case status == http.StatusNotFound:
		return v, false, nil
	case err != nil && status != http.StatusBadRequest: // which is for an object of SSE-C
		return v, false, fmt.Errorf("HeadObject, which needs s3:GetObject and s3:ListBucket: %w", err)
	}
	v, _ = machine.ParseVersionID(h.Get(markHeader)) // somebody else's has none
	return v, true, nil
}

// request returns one for the destination's key.
func (t *transfer) request(method string, query url.Values, revised machine.Revisions) s3client.Request {
	r := s3client.Request{Method: method, Bucket: t.to.Bucket, Key: t.key, Query: query, Header: http.Header{}}
	set(r.Header, "X-Amz-Expected-Bucket-Owner", t.rule.Destination.Account)
	if t.to.cairn {
		r.Header.Set(OriginHeader, formatOrigin(machine.Origin{Version: t.v.Version, Modified: t.v.Modified, Revised: revised}))
	}
	return r
}

func (t *transfer) do(ctx context.Context, r s3client.Request, result any) error {
	_, err := t.to.client.Do(ctx, r, result)
	return err
}

func (t *transfer) sendData(ctx context.Context) error {
	if encryptionOf(t.v) == sse.Customer {
		return &refusal{"SrcGetObjectNotPermitted", errors.New("it is encrypted with a key that only the client has (SSE-C)")}
	}
	if slices.ContainsFunc(t.v.User, unsendable) {
		return &refusal{"SrcMetadataNotValid", errors.New("a name of its metadata cannot be that of a header")}
	}
	t.carried = t.v.Revised
	if t.carried.ACL = 0; !t.tagsFit() {
		t.carried.Tags = 0
	}
	if t.v.Parts > 0 {
		return t.sendParts(ctx)
	}
	r := t.request(http.MethodPut, nil, t.carried)
	t.describe(r.Header, t.Now())
	if t.v.Override == "" {
		t.vouch(r.Header, t.v.MD5[:], t.v.Checksum.Algorithm, t.v.Checksum.Sum)
	}
	_, err := t.stream(ctx, r, 0, t.v.Size)
	return err
}

// vouch has the destination check the bytes against what was noted when they were written.
func (t *transfer) vouch(h http.Header, md5 []byte, alg checksum.Algorithm, sum []byte) {
	if encryptionOf(t.v) != sse.KMS { // whose ETags hide the MD5
		h.Set("Content-Md5", base64.StdEncoding.EncodeToString(md5))
	}
	if t.sendsChecksum(alg) {
		h.Set(alg.Header(), checksum.Encode(sum))
	}
}

func (t *transfer) sendsChecksum(alg checksum.Algorithm) bool {
	return t.to.cairn && alg != checksum.None
}

// stream sends a request with n bytes of the version as its body.
func (t *transfer) stream(ctx context.Context, r s3client.Request, off, n int64) (http.Header, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // a transport may go on reading after an early answer
	span := s3client.Span{Bucket: t.bucket.Name, Key: t.key, Version: t.v.ID().String(), Off: off, Len: n}
	if !t.to.cairn && r.Header.Get("Content-Md5") == "" { // a bucket with Object Lock requires it
		sum := md5.New()
		if _, err := io.Copy(sum, t.client.Read(ctx, span)); err != nil {
			return nil, judge("SrcGetObjectNotPermitted", fmt.Errorf("read the source: %w", err))
		}
		r.Header.Set("Content-Md5", base64.StdEncoding.EncodeToString(sum.Sum(nil)))
	}
	source := t.client.Read(ctx, span)
	if err := source.Fill(); err != nil {
		return nil, judge("SrcGetObjectNotPermitted", fmt.Errorf("read the source: %w", err))
	}
	r.Stream, r.Size = source, n
	return t.to.client.Do(ctx, r, nil)
}
