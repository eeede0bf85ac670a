package outbound

import (
	"context"
	"fmt"
	"io"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
)

// resumes is how often in a row a body is asked for again without yielding a byte.
const resumes = 3

// Get is GetObject for a whole object. If its body breaks off, reading continues with a request
// for the rest of the same object.
func Get(ctx context.Context, client *s3.Client, in s3.GetObjectInput) (*s3.GetObjectOutput, error) {
	out, err := client.GetObject(ctx, &in)
	if err != nil || out.ETag == nil {
		return out, err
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
	off, size int64 // size is 0 if it is not known
	failures  int
}

func (r *resuming) Read(p []byte) (int, error) {
	for {
		n, err := r.ReadCloser.Read(p)
		if r.off += int64(n); n > 0 {
			r.failures = 0
		}
		switch {
		case err == nil, err == io.EOF, r.ctx.Err() != nil, r.failures == resumes:
			return n, err
		case r.size > 0 && r.off == r.size:
			return n, io.EOF
		}
		r.failures++
		if err := r.reopen(); err != nil || n > 0 {
			return n, err
		}
	}
}

func (r *resuming) reopen() error {
	_ = r.ReadCloser.Close() // it is broken
	r.in.Range = aws.String(fmt.Sprintf("bytes=%d-", r.off))
	out, err := r.client.GetObject(r.ctx, &r.in)
	if err != nil {
		return err
	}
	if r.ReadCloser = out.Body; aws.ToString(out.ETag) != *r.in.IfMatch {
		return fmt.Errorf("%s was replaced while it was read", aws.ToString(r.in.Key))
	}
	if out.ContentRange == nil { // the store ignores ranges
		_, err = io.CopyN(io.Discard, out.Body, r.off)
	}
	if err == io.EOF {
		return io.ErrUnexpectedEOF
	}
	return err
}
