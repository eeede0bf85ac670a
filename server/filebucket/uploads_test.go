package filebucket_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const partSize = 5 << 20

func (e *env) upload(key string) *string {
	out, err := e.s3.CreateMultipartUpload(e.t.Context(), &s3.CreateMultipartUploadInput{
		Bucket: aws.String(name), Key: &key, Metadata: map[string]string{"a": "b"},
	})
	require.NoError(e.t, err)
	return out.UploadId
}

func (e *env) part(key string, id *string, n int32, body []byte) types.CompletedPart {
	out, err := e.s3.UploadPart(e.t.Context(), &s3.UploadPartInput{
		Bucket: aws.String(name), Key: &key, UploadId: id, PartNumber: &n, Body: bytes.NewReader(body),
	})
	require.NoError(e.t, err)
	return types.CompletedPart{PartNumber: &n, ETag: out.ETag}
}

func (e *env) complete(key string, id *string, parts ...types.CompletedPart) (*s3.CompleteMultipartUploadOutput, error) {
	return e.s3.CompleteMultipartUpload(e.t.Context(), &s3.CompleteMultipartUploadInput{
		Bucket: aws.String(name), Key: &key, UploadId: id, MultipartUpload: &types.CompletedMultipartUpload{Parts: parts},
	})
}

// reap removes all that can go, as the catalogue does.
func (e *env) reap() (inodes uint32) {
	for {
		r, err := e.rows.Reap(e.t.Context())
		require.NoError(e.t, err)
		inodes += r.Inodes
		if !r.More {
			return inodes
		}
	}
}

func TestMultipart(t *testing.T) {
	e := newEnv(t)
	id := e.upload("dir/big")
	first, last := bytes.Repeat([]byte("1"), partSize), []byte("the end")
	e.part("dir/big", id, 1, []byte("replaced"))
	p1, unlisted, p3 := e.part("dir/big", id, 1, first), e.part("dir/big", id, 2, first), e.part("dir/big", id, 3, last)
	require.Empty(t, e.keys("", ""), "parts are out of sight")
	stored := e.mem.Stats()

	l, err := e.s3.ListParts(t.Context(), &s3.ListPartsInput{Bucket: aws.String(name), Key: aws.String("dir/big"), UploadId: id, MaxParts: aws.Int32(2)})
	require.NoError(t, err)
	require.Len(t, l.Parts, 2)
	require.True(t, *l.IsTruncated)
	require.Equal(t, *unlisted.ETag, *l.Parts[1].ETag)
	u, err := e.s3.ListMultipartUploads(t.Context(), &s3.ListMultipartUploadsInput{Bucket: aws.String(name)})
	require.NoError(t, err)
	require.Len(t, u.Uploads, 1)
	require.Equal(t, *id, *u.Uploads[0].UploadId)

	_, err = e.complete("dir/big", id, p3, p1)
	code(t, "InvalidPartOrder", err)
	_, err = e.complete("dir/big", id, types.CompletedPart{PartNumber: aws.Int32(1), ETag: p3.ETag})
	code(t, "InvalidPart", err)
	_, err = e.complete("other", id, p1, p3)
	code(t, "NoSuchUpload", err)
	out, err := e.complete("dir/big", id, p1, p3)
	require.NoError(t, err)
	require.True(t, strings.HasSuffix(*out.ETag, `-2"`), *out.ETag)
	require.Equal(t, stored.Bytes, e.mem.Stats().Bytes, "no bytes were copied")
	again, err := e.complete("dir/big", id, p1, p3)
	require.NoError(t, err, "who lost the answer asks again")
	require.Equal(t, *out.ETag, *again.ETag)
	_, err = e.complete("dir/big", id, p1)
	code(t, "NoSuchUpload", err)

	want := string(first) + string(last)
	require.True(t, want == e.get("dir/big"))
	dir, err := e.fs.Lookup(t.Context(), &alice, e.dir, "dir")
	require.NoError(t, err)
	require.True(t, want == e.read(dir.Ino, "big"))
	head, err := e.s3.HeadObject(t.Context(), &s3.HeadObjectInput{Bucket: aws.String(name), Key: aws.String("dir/big")})
	require.NoError(t, err)
	require.Equal(t, *out.ETag, *head.ETag)
	require.Equal(t, map[string]string{"a": "b"}, head.Metadata)
}

// What nobody completes goes: at once when it is aborted, else when its time is over.
func TestUploadsEnd(t *testing.T) {
	e := newEnv(t)
	e.now.Store(new(time.Now()))
	aborted, forgotten := e.upload("a"), e.upload("b")
	e.part("a", aborted, 1, make([]byte, 100_000))
	p := e.part("b", forgotten, 1, make([]byte, 100_000))
	_, err := e.s3.AbortMultipartUpload(t.Context(), &s3.AbortMultipartUploadInput{Bucket: aws.String(name), Key: aws.String("a"), UploadId: aborted})
	require.NoError(t, err)
	_, err = e.s3.AbortMultipartUpload(t.Context(), &s3.AbortMultipartUploadInput{Bucket: aws.String(name), Key: aws.String("a"), UploadId: aborted})
	code(t, "NoSuchUpload", err)
	_, err = e.s3.UploadPart(t.Context(), &s3.UploadPartInput{Bucket: aws.String(name), Key: aws.String("a"), UploadId: aborted, PartNumber: aws.Int32(2)})
	code(t, "NoSuchUpload", err)

	require.NoError(t, e.fs.Close(t.Context()))
	used := func() uint64 {
		s, err := e.rows.Space(t.Context(), machine.Root)
		require.NoError(t, err)
		return s.Used.Bytes
	}
	e.reap()
	require.Equal(t, uint64(100_000), used())
	e.now.Store(new(e.now.Load().Add(7 * 24 * time.Hour)))
	require.Equal(t, uint32(2), e.reap())
	require.Zero(t, used())
	_, err = e.complete("b", forgotten, p)
	code(t, "NoSuchUpload", err)
}

// A gateway that dies while it completes an upload leaves the upload as it was.
func TestCompleteThatDies(t *testing.T) {
	e := newEnv(t)
	id := e.upload("f")
	p := e.part("f", id, 1, []byte("data"))
	for left := range 3 { // commands that it lives for: the file, its bytes, its name
		n := left
		e.breaks = func() error {
			if n--; n < 0 {
				return &store.Error{Kind: store.KindTimeout}
			}
			return nil
		}
		_, err := e.complete("f", id, p)
		require.Error(t, err)
		e.breaks = nil
		require.Empty(t, e.keys("", ""))
	}
	_, err := e.complete("f", id, p)
	require.NoError(t, err)
	require.Equal(t, "data", e.get("f"))
}
