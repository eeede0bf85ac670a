package s3api

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
)

func (e *env) setQuota(q iam.Quota) {
	alice, err := e.iam.Find(e.t.Context(), "alice")
	require.NoError(e.t, err)
	require.NoError(e.t, e.iam.SetQuota(e.t.Context(), alice, q))
}

func TestQuotaOfBuckets(t *testing.T) {
	e := newEnv(t)
	e.setQuota(iam.Quota{Buckets: 1})
	create := func(name string) error {
		_, err := e.alice().CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: &name})
		return err
	}
	require.NoError(t, create("first"))
	code(t, "TooManyBuckets", create("second"))
	require.NoError(t, create("first"))
	e.setQuota(iam.Quota{})
	require.NoError(t, create("second"))
}

func TestQuotaHoldsEveryWayIn(t *testing.T) {
	e, ctx := newEnv(t), t.Context()
	e.bucket("b-1")
	e.bucket("b-2")
	c := e.alice()
	e.setQuota(iam.Quota{Bytes: 1000, Objects: 3})
	write := func(bucket, key string, n int) error {
		_, err := c.PutObject(ctx, &s3.PutObjectInput{Bucket: &bucket, Key: &key, Body: bytes.NewReader(pattern(n))})
		return err
	}
	begin := &s3.CreateMultipartUploadInput{Bucket: aws.String("b-2"), Key: aws.String("parts")}
	require.NoError(t, write("b-1", "a", 600))
	code(t, "QuotaExceeded", write("b-2", "b", 401))
	_, err := c.CopyObject(ctx, &s3.CopyObjectInput{Bucket: aws.String("b-2"), Key: aws.String("b"), CopySource: aws.String("b-1/a")})
	code(t, "QuotaExceeded", err)
	upload, err := c.CreateMultipartUpload(ctx, begin)
	require.NoError(t, err)
	_, err = c.UploadPart(ctx, &s3.UploadPartInput{Bucket: begin.Bucket, Key: begin.Key, UploadId: upload.UploadId, PartNumber: aws.Int32(1), Body: bytes.NewReader(pattern(401))})
	code(t, "QuotaExceeded", err)
	require.NoError(t, write("b-2", "b", 400))
	require.ErrorContains(t, write("b-2", "c", 0), "quota of 3 objects")
	_, err = c.CreateMultipartUpload(ctx, begin)
	code(t, "QuotaExceeded", err)

	_, err = c.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: aws.String("b-1"), Key: aws.String("a")})
	require.NoError(t, err)
	require.Eventually(t, func() bool { return write("b-2", "c", 600) == nil }, time.Minute, 10*time.Millisecond)
}

func TestBudgetsOfAnAccount(t *testing.T) {
	e, ctx := newEnv(t), t.Context()
	e.bucket("b-1")
	c := e.alice()
	const rate = 1 << 20
	e.setQuota(iam.Quota{Bandwidth: rate})
	began, body := time.Now(), strings.Repeat("x", rate*6/10)
	_, err := c.PutObject(ctx, &s3.PutObjectInput{Bucket: aws.String("b-1"), Key: aws.String("k"), Body: strings.NewReader(body)})
	require.NoError(t, err)
	out, err := c.GetObject(ctx, &s3.GetObjectInput{Bucket: aws.String("b-1"), Key: aws.String("k")})
	require.NoError(t, err)
	var got bytes.Buffer
	_, err = got.ReadFrom(out.Body)
	require.NoError(t, err)
	require.NoError(t, out.Body.Close())
	require.Equal(t, body, got.String())
	require.Greater(t, time.Since(began), 190*time.Millisecond, "what is beyond the burst, in and out together")

	e.setQuota(iam.Quota{Requests: 1})
	for err == nil {
		_, err = c.ListBuckets(ctx, nil)
		require.Less(t, time.Since(began), time.Minute)
	}
	code(t, "SlowDown", err)
}
