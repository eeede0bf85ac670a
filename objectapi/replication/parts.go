package replication

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/checksum"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// partTries is how often a part is sent before the whole object is begun again.
const partTries = 3

// sendParts uploads the version in the parts that it has, so that its ETag stays.
func (t *transfer) sendParts(ctx context.Context) (err error) {
	parts, own, err := t.parts(ctx)
	if err != nil {
		return err
	}
	create := t.request(http.MethodPost, url.Values{"uploads": {""}}, t.carried)
	t.describe(create.Header, t.Now())
	if c := t.v.Checksum; own && t.sendsChecksum(c.Algorithm) {
		create.Header.Set("X-Amz-Checksum-Algorithm", c.Algorithm.String())
		create.Header.Set("X-Amz-Checksum-Type", c.Type.String())
	}
	var upload struct {
		ID string `xml:"UploadId"`
	}
	if err := t.do(ctx, create, &upload); err != nil {
		return err
	}
	defer func() {
		if err != nil {
			t.abort(ctx, upload.ID)
		}
	}()
	complete := t.request(http.MethodPost, url.Values{"uploadId": {upload.ID}}, t.carried)
	if complete.Document, err = t.uploadParts(ctx, upload.ID, parts, own); err != nil {
		return err
	}
	return t.do(ctx, complete, nil)
}

// abort gives an upload up, also when the run is being ended. If that fails, the destination
// keeps the parts, as after a crash.
func (t *transfer) abort(ctx context.Context, id string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	_ = t.do(ctx, t.request(http.MethodDelete, url.Values{"uploadId": {id}}, t.carried), nil)
}

// evenPart is the least size of the parts into which an object is cut anew.
const evenPart = 16 << 20

// parts returns the version's own parts, unless one is too small for an upload, as appends make
// them. It then returns even ones that have only a size, and the replica gets another ETag.
func (t *transfer) parts(ctx context.Context) (all []machine.Part, own bool, err error) {
	for len(all) < t.v.Parts {
		_, page, _, err := t.Objects.ObjectParts(ctx, t.bucket.NS(), t.key, t.v.ID(), len(all), machine.MaxPage)
		if err != nil {
			return nil, false, err
		}
		all = append(all, page...)
	}
	if !slices.ContainsFunc(all[:len(all)-1], func(p machine.Part) bool { return p.Size < machine.MinPart }) {
		return all, true, nil
	}
	all = nil
	for left, size := t.v.Size, max(evenPart, t.v.Size/machine.MaxParts+1); left > 0 || all == nil; left -= size {
		all = append(all, machine.Part{Size: min(size, left)})
	}
	return all, false, nil
}

// uploadParts returns the document that completes the upload.
func (t *transfer) uploadParts(ctx context.Context, id string, parts []machine.Part, own bool) ([]byte, error) {
	list, off := s3xml.NewWriter("CompleteMultipartUpload"), int64(0)
	for i, p := range parts {
		r := t.request(http.MethodPut, url.Values{"uploadId": {id}, "partNumber": {strconv.Itoa(i + 1)}}, t.carried)
		if own {
			t.vouch(r.Header, p.MD5[:], p.Algorithm, p.Sum)
		}
		etag, err := t.uploadPart(ctx, r, off, &p)
		if err != nil {
			return nil, err
		}
		off += p.Size
		list.Open("Part")
		list.Int("PartNumber", int64(i+1))
		list.Text("ETag", etag)
		if t.sendsChecksum(p.Algorithm) {
			list.Text(p.Algorithm.Element(), checksum.Encode(p.Sum))
		}
		list.Close()
	}
	return list.Bytes(), nil
}

func (t *transfer) uploadPart(ctx context.Context, r s3client.Request, off int64, p *machine.Part) (etag string, err error) {
	for try := 1; ; try++ {
		h, err := t.stream(ctx, r, off, p.Size)
		if !s3client.Temporary(err) || try == partTries || ctx.Err() != nil {
			return h.Get("ETag"), err
		}
		retry.Sleep(ctx, time.Duration(try)*50*time.Millisecond)
	}
}
