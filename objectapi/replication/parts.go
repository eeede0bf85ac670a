package replication

import (
	"context"
	"net/http"
	"net/url"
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
	create := t.request(http.MethodPost, url.Values{"uploads": {""}}, t.carried)
	t.describe(create.Header, t.Now())
	if c := t.v.Checksum; t.to.cairn && c.Algorithm != checksum.None {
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
	if complete.Document, err = t.uploadParts(ctx, upload.ID); err != nil {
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

// uploadParts returns the document that completes the upload.
func (t *transfer) uploadParts(ctx context.Context, id string) ([]byte, error) {
	list := s3xml.NewWriter("CompleteMultipartUpload")
	for n, off := 0, int64(0); n < t.v.Parts; {
		_, parts, _, err := t.Objects.ObjectParts(ctx, t.bucket.NS(), t.key, t.v.ID(), n, machine.MaxPage)
		if err != nil {
			return nil, err
		}
		for _, p := range parts {
			n++
			etag, err := t.uploadPart(ctx, id, n, off, &p)
			if err != nil {
				return nil, err
			}
			off += p.Size
			list.Open("Part")
			list.Int("PartNumber", int64(n))
			list.Text("ETag", etag)
			if t.to.cairn && p.Algorithm != checksum.None {
				list.Text(p.Algorithm.Element(), checksum.Encode(p.Sum))
			}
			list.Close()
		}
	}
	return list.Bytes(), nil
}

func (t *transfer) uploadPart(ctx context.Context, id string, n int, off int64, p *machine.Part) (etag string, err error) {
	r := t.request(http.MethodPut, url.Values{"uploadId": {id}, "partNumber": {strconv.Itoa(n)}}, t.carried)
	t.vouch(r.Header, p.MD5[:], p.Algorithm, p.Sum)
	for try := 1; ; try++ {
		h, err := t.stream(ctx, r, off, p.Size)
		if !s3client.Temporary(err) || try == partTries || ctx.Err() != nil {
			return h.Get("ETag"), err
		}
		retry.Sleep(ctx, time.Duration(try)*50*time.Millisecond)
	}
}
