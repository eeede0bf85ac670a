package outbound

import (
	"context"
	"fmt"
	"hash/maphash"
	"io"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

// resumes is how often in a row a body is asked for again without yielding a byte.
const resumes = 3

// Get is GetObject for a whole object. If its body breaks off, reading continues with a request
// for the rest of the same object. An object without an ETag is read again from its start, and
// must begin with the bytes that were already returned.
func Get(ctx context.Context, client *s3.Client, in s3.GetObjectInput) (*s3.GetObjectOutput, error) {
	out, err := client.GetObject(ctx, &in)
	if err != nil {
		return nil, err
	}
	in.IfMatch = out.ETag
	out.Body = &resuming{ReadCloser: out.Body, ctx: ctx, client: client, in: in, size: aws.ToInt64(out.ContentLength)}
	return out, nil
}

type resuming struct {
	io.ReadCloser
	ctx       context.Context // for the life of the body
	client    *s3.Client
	in        s3.GetObjectInput
	off, size int64        // size is 0 if it is not known
	returned  maphash.Hash // of the first off bytes
	failures  int
	err       error // why reading has ended
}

func (r *resuming) Read(p []byte) (int, error) {
	for r.err == nil {
		n, err := r.ReadCloser.Read(p)
		r.off += int64(n)
		_, _ = r.returned.Write(p[:n]) // it never fails
		if n > 0 {
			r.failures = 0
		}
		switch {
		case err == nil, err == io.EOF:
			return n, err
		case r.size > 0 && r.off == r.size:
			return n, io.EOF
		}
		r.err = r.resume(err)
		if n > 0 {
			return n, r.err
		}
	}
	return 0, r.err
}

// resume replaces a body that broke off with one that continues it.
func (r *resuming) resume(broken error) error {
	for r.ctx.Err() == nil && r.failures < resumes {
		r.failures++
		_ = r.ReadCloser.Close() // it is broken
		if r.in.IfMatch != nil {
			r.in.Range = aws.String(fmt.Sprintf("bytes=%d-", r.off))
		}
		out, err := r.client.GetObject(r.ctx, &r.in)
		if err != nil {
			return err
		}
		r.ReadCloser = out.Body
		same := r.in.IfMatch == nil || aws.ToString(out.ETag) == *r.in.IfMatch
		if same && out.ContentRange == nil { // the body is the whole object
			r.size = aws.ToInt64(out.ContentLength)
			same, broken = r.skipReturned()
			if broken != nil {
				continue
			}
		}
		if !same {
			return fmt.Errorf("%s was replaced while it was read", aws.ToString(r.in.Key))
		}
		return nil
	}
	return broken
}

// skipReturned reads as many bytes as were returned, and reports whether they are the same.
func (r *resuming) skipReturned() (bool, error) {
	var again maphash.Hash
	again.SetSeed(r.returned.Seed())
	_, err := io.CopyN(&again, r.ReadCloser, r.off)
	if err == io.EOF {
		return false, nil
	}
	return again.Sum64() == r.returned.Sum64(), err
}
