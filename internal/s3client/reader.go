package s3client

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// chunk is how much of an object is fetched at a time, in bytes.
const chunk = 2 << 20

// Span is bytes of an object.
type Span struct {
	Bucket, Key string
	Version     string // empty: the current one
	ETag        string // without quotes; empty: whichever the first chunk has
	Off, Len    int64  // Len < 0: to the end
}

// Reader reads a span chunk by chunk, all of one ETag. No request is open between two calls, so a
// worker that is held up holds none of the memory that the gateway has for its clients.
type Reader struct {
	Span // what is left to fetch
	// Err is why a fetch has failed, for who reads through a decoder.
	Err error

	ctx          context.Context // for the life of the reader
	client       Client
	buffer, rest []byte
}

// Read returns a reader, which has asked nothing yet.
func (c Client) Read(ctx context.Context, s Span) *Reader {
	return &Reader{Span: s, ctx: ctx, client: c}
}

// Read implements io.Reader.
func (r *Reader) Read(p []byte) (int, error) {
	if err := r.Fill(); err != nil {
		return 0, err
	}
	if len(r.rest) == 0 {
		r.buffer, r.rest = nil, nil
		return 0, io.EOF
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// Fill fetches the next chunk if the last has been read.
func (r *Reader) Fill() error {
	if len(r.rest) == 0 && r.Len != 0 && r.Err == nil {
		r.Err = r.fetch()
	}
	return r.Err
}

func (r *Reader) fetch() error {
	if err := r.ctx.Err(); err != nil {
		return err
	}
	n := int64(chunk)
	if r.Len > 0 {
		n = min(n, r.Len)
	}
	get := Request{Method: http.MethodGet, Bucket: r.Bucket, Key: r.Key, Header: http.Header{}}
	get.Header.Set("Range", fmt.Sprintf("bytes=%d-%d", r.Off, r.Off+n-1))
	if r.ETag != "" {
		get.Header.Set("If-Match", `"`+r.ETag+`"`)
	}
	if r.Version != "" {
		get.Query = url.Values{"versionId": {r.Version}}
	}
	resp, err := r.client.Stream(r.ctx, get)
	if r.Len < 0 && Status(err) == http.StatusRequestedRangeNotSatisfiable {
		r.Len = 0
		return nil
	}
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	got := resp.ContentLength
	if got <= 0 || got > n || got < n && r.Len > 0 {
		return fmt.Errorf("received %d bytes instead of %d", got, n)
	}
	r.buffer = slices.Grow(r.buffer[:0], int(got))[:got]
	if _, err := io.ReadFull(resp.Body, r.buffer); err != nil {
		return err
	}
	_, _ = io.CopyN(io.Discard, resp.Body, 1) // to its end, or the request counts as given up
	r.ETag = cmp.Or(r.ETag, strings.Trim(resp.Header.Get("ETag"), `"`))
	r.rest, r.Off, r.Len = r.buffer, r.Off+got, r.Len-got
	if got < n {
		r.Len = 0
	}
	return nil
}
