package loadgen

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
)

// MaxObject is the size of the largest object that [S3.Put] writes.
const MaxObject = 8 << 20

// S3 is an S3 client that makes its own data. Over plain HTTP it signs each body.
type S3 struct {
	API  *s3.Client
	Data []byte // more than MaxObject bytes
}

// NewS3 returns a client of an endpoint.
func NewS3(endpoint, region string, keys aws.Credentials) *S3 {
	return &S3{Data: Random(MaxObject + 1<<20), API: s3.New(s3.Options{
		BaseEndpoint: aws.String(endpoint), Region: region, UsePathStyle: true,
		Credentials: credentials.StaticCredentialsProvider{Value: keys},
		HTTPClient:  &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 512, DisableCompression: true}},
	})}
}

// Random returns bytes that cannot be compressed, the same at each call.
func Random(n int) []byte {
	data := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{}).Read(data) // never fails
	return data
}

// CreateBucket creates a bucket.
func (c *S3) CreateBucket(ctx context.Context, bucket string) error {
	_, err := c.API.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: &bucket})
	return err
}

// Put stores size bytes that are not those of the next put.
func (c *S3) Put(ctx context.Context, bucket, key string, size int) error {
	off := rand.IntN(len(c.Data) - size)
	_, err := c.API.PutObject(ctx, &s3.PutObjectInput{Bucket: &bucket, Key: &key, Body: bytes.NewReader(c.Data[off : off+size])})
	return err
}

// Get reads an object and checks its size.
func (c *S3) Get(ctx context.Context, bucket, key string, size int64) error {
	out, err := c.API.GetObject(ctx, &s3.GetObjectInput{Bucket: &bucket, Key: &key})
	if err != nil {
		return err
	}
	n, err := io.Copy(io.Discard, out.Body)
	if err := errors.Join(err, out.Body.Close()); err != nil {
		return err
	}
	if n != size {
		return fmt.Errorf("%s has %d bytes, not %d", key, n, size)
	}
	return nil
}

// RemoveBucket deletes everything in the bucket, and the bucket.
func (c *S3) RemoveBucket(ctx context.Context, bucket string) error {
	for {
		page, err := c.API.ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: &bucket})
		if err != nil {
			return fmt.Errorf("empty bucket %s: %w", bucket, err)
		}
		if len(page.Contents) == 0 {
			break
		}
		var ids []types.ObjectIdentifier
		for _, o := range page.Contents {
			ids = append(ids, types.ObjectIdentifier{Key: o.Key})
		}
		_, err = c.API.DeleteObjects(ctx, &s3.DeleteObjectsInput{Bucket: &bucket, Delete: &types.Delete{Objects: ids, Quiet: aws.Bool(true)}})
		if err != nil {
			return fmt.Errorf("empty bucket %s: %w", bucket, err)
		}
	}
	_, err := c.API.DeleteBucket(ctx, &s3.DeleteBucketInput{Bucket: &bucket})
	return err
}

// emptyHash is the hash of a body without bytes.
var emptyHash = hex.EncodeToString(sha256.New().Sum(nil))

// List reads one full page behind a key, to its last byte. It signs the request
// itself: the SDK takes longer to decode a page than the server to make it, and
// that is no part of what is measured.
func (c *S3) List(ctx context.Context, bucket, after string) error {
	o := c.API.Options()
	query := url.Values{"list-type": {"2"}, "max-keys": {"1000"}, "start-after": {after}}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, *o.BaseEndpoint+"/"+bucket+"?"+query.Encode(), nil)
	if err != nil {
		return err
	}
	creds, err := o.Credentials.Retrieve(ctx)
	if err != nil {
		return err
	}
	r.Header.Set("X-Amz-Content-Sha256", emptyHash)
	if err := v4.NewSigner().SignHTTP(ctx, creds, r, emptyHash, "s3", o.Region, time.Now()); err != nil {
		return err
	}
	resp, err := o.HTTPClient.Do(r)
	if err != nil {
		return err
	}
	page, err := io.ReadAll(resp.Body)
	if err := errors.Join(err, resp.Body.Close()); err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("list after %s: %s: %.300s", after, resp.Status, page)
	}
	if n := bytes.Count(page, []byte("<Key>")); n < 999 {
		return fmt.Errorf("the page after %s has %d keys", after, n)
	}
	return nil
}
