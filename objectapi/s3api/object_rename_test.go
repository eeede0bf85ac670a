package s3api

import (
	"bytes"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestRenameStoresASmallObjectAgainIfItCan(t *testing.T) {
	e := newEnv(t)
	e.bucket("ren")
	data, from := pattern(100<<10), "a"
	e.put("ren", from, data)
	for to, failure := range map[string]error{"b": nil, "c": store.Errorf(store.KindUnavailable, "put blob", "no disk answers")} {
		var puts atomic.Int32
		e.faults.set(func(f *faults) { f.put = func() error { puts.Add(1); return failure } })
		e.expect(200, put, "/ren/"+to+"?renameObject", "", "X-Amz-Rename-Source", from)
		require.Positive(t, puts.Load())
		_, got := e.expect(200, get, "/ren/"+to, "")
		require.True(t, bytes.Equal(data, []byte(got)))
		from = to
	}
}

// CP-6.
func TestRename(t *testing.T) {
	e := newEnv(t)
	e.bucket("ren")
	data := pattern(store.SmallBlob)
	etag := *e.put("ren", "a b", data).ETag
	e.put("ren", "taken", []byte("old"))
	e.faults.set(func(f *faults) { f.put = func() error { panic("a rename has written data") } })
	const source = "X-Amz-Rename-Source"
	e.expect(412, put, "/ren/taken?renameObject", "", source, "a%20b", "If-None-Match", "*")
	e.expect(412, put, "/ren/taken?renameObject", "", source, "a%20b", source+"-If-Match", "other")
	e.expect(400, put, "/ren/taken?renameObject", "", source, "a%20b", "X-Amz-Server-Side-Encryption", "aws:kms")
	e.expect(404, put, "/ren/taken?renameObject", "", source, "none")
	for range 2 {
		e.expect(200, put, "/ren/taken?renameObject", "", source, "/ren/a%20b", "X-Amz-Client-Token", "t")
	}
	e.expect(400, put, "/ren/taken?renameObject", "", source, "other", "X-Amz-Client-Token", "t")
	e.expect(404, get, "/ren/a%20b", "")
	h, got := e.expect(200, get, "/ren/taken", "")
	require.Equal(t, etag, h.Get("ETag"))
	require.True(t, bytes.Equal(data, []byte(got)))

	e.expect(200, put, "/ren?versioning", versioningDoc("Enabled", ""))
	e.expect(400, put, "/ren/new?renameObject", "", source, "taken")
	e.expect(400, put, "/ren/taken", "x", offsetHeader, strconv.Itoa(len(data)))
}

func TestWhoMayOnlyWriteCannotRenameOrAppend(t *testing.T) {
	e := newEnv(t)
	e.bucket("ren")
	e.put("ren", "k", []byte("mine"))
	bob := e.client(e.user("bob"))
	e.expect(204, remove, "/ren?publicAccessBlock", "")
	e.raw(put, "/ren?policy", bytes.NewReader([]byte(`{"Statement":[{"Effect":"Allow","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::ren/*"}]}`)))
	_, err := bob.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String("ren"), Key: aws.String("his")})
	require.NoError(t, err)
	_, err = bob.RenameObject(t.Context(), &s3.RenameObjectInput{Bucket: aws.String("ren"), Key: aws.String("his"), RenameSource: aws.String("k")})
	code(t, "AccessDenied", err)
	_, err = bob.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String("ren"), Key: aws.String("k"), WriteOffsetBytes: aws.Int64(4), Body: bytes.NewReader([]byte("x"))})
	code(t, "AccessDenied", err)
}

func TestAppend(t *testing.T) {
	e := newEnv(t)
	bucket, key, data := aws.String(e.bucket("log")), aws.String("k"), pattern(300<<10)
	add := func(from, to int) (*s3.PutObjectOutput, error) {
		return e.alice().PutObject(t.Context(), &s3.PutObjectInput{Bucket: bucket, Key: key, WriteOffsetBytes: aws.Int64(int64(from)), Body: bytes.NewReader(data[from:to])})
	}
	_, err := add(1, 2)
	code(t, "NoSuchKey", err)
	from := 0
	for _, to := range []int{10, 11, 200 << 10, len(data)} {
		out, err := add(from, to)
		require.NoError(t, err)
		require.EqualValues(t, to, *out.Size)
		_, err = add(from, to)
		code(t, "InvalidWriteOffset", err)
		from = to
	}
	h, got := e.expect(200, get, "/log/k", "", "X-Amz-Checksum-Mode", string(types.ChecksumModeEnabled))
	require.True(t, bytes.Equal(data, []byte(got)))
	require.Equal(t, *e.put("log", "whole", data).ChecksumCRC64NVME, h.Get("x-amz-checksum-crc64nvme"))
}
