package compat

import (
	"bytes"
	"cmp"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"
)

const (
	plainBucket  = "unversioned"
	lockedBucket = "locked" // has versioning and Object Lock
)

// The values of object.Encryption, besides "" for none.
const sseS3, sseKMS, sseCustomer = "AES256", "aws:kms", "customer"

// object is an object version or a delete marker. Its body is the content of its parts.
type object struct {
	Bucket, Key, Version string
	DeleteMarker         bool
	Parts                []part
	ETag                 string
	Class                types.StorageClass
	Encryption           string
	Retention            types.ObjectLockMode
	RetainUntil          *time.Time
	LegalHold            types.ObjectLockLegalHoldStatus
}

type part struct{ Seed, Size int }

func (o *object) body() (data []byte) {
	for _, p := range o.Parts {
		data = append(data, content(p.Seed, p.Size)...)
	}
	return data
}

// upload is an open multipart upload.
type upload struct {
	ID     string
	Object object
	ETags  []types.CompletedPart
}

// optional returns nil for an empty string.
func optional(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}

// customerKey returns the three SSE-C parameters, if the object needs them.
func (o *object) customerKey() (algorithm, key, keyMD5 *string) {
	if o.Encryption != sseCustomer {
		return nil, nil, nil
	}
	raw := content(0, 32)
	sum := md5.Sum(raw)
	return aws.String("AES256"), aws.String(base64.StdEncoding.EncodeToString(raw)), aws.String(base64.StdEncoding.EncodeToString(sum[:]))
}

func (o *object) serverSideEncryption() types.ServerSideEncryption {
	if o.Encryption == sseCustomer {
		return ""
	}
	return types.ServerSideEncryption(o.Encryption)
}

func createBuckets(t *testing.T, c *cluster) {
	for _, name := range []string{plainBucket, lockedBucket} {
		_, err := c.sdk(c.root).CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: &name, ObjectLockEnabledForBucket: aws.Bool(name == lockedBucket)})
		require.NoError(t, err)
	}
}

func (inv *inventory) writeObjects(t *testing.T, c *cluster) {
	client := c.sdk(c.root)
	for _, u := range inv.Uploads {
		inv.complete(t, client, u)
	}
	inv.Uploads = nil
	put := func(o object, size int) {
		if o.Bucket == "" {
			o.Bucket, o.Key = plainBucket, fmt.Sprintf("%d/%d-%s%s", inv.Round, size, o.Class, o.Encryption)
		}
		o.Parts = []part{{len(inv.Objects), inv.limit(size, o.Encryption != "")}}
		inv.put(t, client, o)
	}

	// Empty, inline in the metadata, one small blob, one full stripe, several blobs.
	for _, size := range []int{0, 100, 50_000, 1 << 20, 9 << 20} {
		put(object{}, size)
		if size <= inv.MaxEncrypted || size == 9<<20 {
			put(object{Encryption: sseKMS}, size)
		}
	}
	for _, size := range []int{100, 10_000} {
		put(object{Encryption: sseS3}, size)
		put(object{Encryption: sseCustomer}, size)
		put(object{Encryption: sseS3, Class: types.StorageClassGlacier}, size)
	}
	for _, class := range []types.StorageClass{
		"REDUCED_REDUNDANCY", "STANDARD_IA", "ONEZONE_IA", "INTELLIGENT_TIERING", "GLACIER_IR", "GLACIER", "DEEP_ARCHIVE",
	} {
		put(object{Class: class}, 100)
		put(object{Class: class}, 200_000)
	}

	versioned := object{Bucket: lockedBucket, Key: "versioned"}
	put(versioned, 20_000)
	deleted, err := client.DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: &versioned.Bucket, Key: &versioned.Key})
	require.NoError(t, err)
	inv.Objects = append(inv.Objects, object{Bucket: versioned.Bucket, Key: versioned.Key, Version: *deleted.VersionId, DeleteMarker: true})
	put(versioned, 200)

	until := time.Now().AddDate(90, 0, 0).UTC().Truncate(time.Second)
	put(object{Bucket: lockedBucket, Key: "compliance", Retention: types.ObjectLockModeCompliance, RetainUntil: &until}, 300)
	put(object{Bucket: lockedBucket, Key: "governance", Retention: types.ObjectLockModeGovernance, RetainUntil: &until}, 300)
	put(object{Bucket: lockedBucket, Key: "held", LegalHold: types.ObjectLockLegalHoldStatusOn}, 300)

	inv.beginUpload(t, client, "")
	inv.beginUpload(t, client, sseKMS)
}

func (inv *inventory) put(t *testing.T, client *s3.Client, o object) {
	require.NoError(t, o.put(t, client), o.Key)
	inv.Objects = append(inv.Objects, o)
}

// put stores the object, and fills in its version and ETag.
func (o *object) put(t *testing.T, client *s3.Client) error {
	in := &s3.PutObjectInput{
		Bucket: &o.Bucket, Key: &o.Key, Body: bytes.NewReader(o.body()), StorageClass: o.Class,
		Metadata: map[string]string{"key": o.Key}, Tagging: aws.String("kept=yes"), ChecksumAlgorithm: types.ChecksumAlgorithmCrc32,
		ServerSideEncryption: o.serverSideEncryption(),
		ObjectLockMode:       o.Retention, ObjectLockRetainUntilDate: o.RetainUntil, ObjectLockLegalHoldStatus: o.LegalHold,
	}
	in.SSECustomerAlgorithm, in.SSECustomerKey, in.SSECustomerKeyMD5 = o.customerKey()
	if o.Encryption == sseKMS {
		in.SSEKMSKeyId = aws.String("alias/" + keyAlias)
	}
	out, err := client.PutObject(t.Context(), in)
	if err == nil {
		o.Version, o.ETag = aws.ToString(out.VersionId), *out.ETag
	}
	return err
}

// minPartSize applies to all parts of an upload except the last.
const minPartSize = 5 << 20

// beginUpload leaves a multipart upload open, for the next round to complete.
func (inv *inventory) beginUpload(t *testing.T, client *s3.Client, encryption string) {
	o := object{Bucket: plainBucket, Key: fmt.Sprintf("%d/multipart-%s", inv.Round, encryption), Encryption: encryption}
	out, err := client.CreateMultipartUpload(t.Context(), &s3.CreateMultipartUploadInput{
		Bucket: &o.Bucket, Key: &o.Key, ServerSideEncryption: o.serverSideEncryption(),
		Metadata: map[string]string{"key": o.Key}, Tagging: aws.String("kept=yes"),
	})
	require.NoError(t, err)
	u := upload{ID: *out.UploadId, Object: o}
	u.add(t, client, part{-inv.Round, inv.limit(minPartSize, encryption != "")})
	inv.Uploads = append(inv.Uploads, u)
}

func (u *upload) add(t *testing.T, client *s3.Client, p part) {
	number := int32(len(u.ETags) + 1)
	out, err := client.UploadPart(t.Context(), &s3.UploadPartInput{
		Bucket: &u.Object.Bucket, Key: &u.Object.Key, UploadId: &u.ID, PartNumber: &number, Body: bytes.NewReader(content(p.Seed, p.Size)),
	})
	require.NoError(t, err)
	u.Object.Parts = append(u.Object.Parts, p)
	u.ETags = append(u.ETags, types.CompletedPart{PartNumber: &number, ETag: out.ETag})
}

func (inv *inventory) complete(t *testing.T, client *s3.Client, u upload) {
	if u.Object.Parts[0].Size >= minPartSize {
		u.add(t, client, part{len(inv.Objects), 30_000})
	}
	out, err := client.CompleteMultipartUpload(t.Context(), &s3.CompleteMultipartUploadInput{
		Bucket: &u.Object.Bucket, Key: &u.Object.Key, UploadId: &u.ID, MultipartUpload: &types.CompletedMultipartUpload{Parts: u.ETags},
	})
	require.NoError(t, err, u.Object.Key)
	u.Object.ETag = *out.ETag
	inv.Objects = append(inv.Objects, u.Object)
}

func (inv *inventory) verifyObjects(t *testing.T, c *cluster) {
	client := c.sdk(c.root)
	inv.verifyListings(t, client)
	for _, o := range inv.Objects {
		if o.Retention != "" || o.LegalHold != "" {
			_, err := client.DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: &o.Bucket, Key: &o.Key, VersionId: &o.Version})
			require.ErrorContains(t, err, "AccessDenied", "the lock of %s must hold", o.Key)
		}
		if !o.DeleteMarker {
			o.verify(t, client)
		}
	}
}

// verifyListings checks that no version or upload is missing or extra, and which version is current.
func (inv *inventory) verifyListings(t *testing.T, client *s3.Client) {
	var want, got []string
	wantLatest, gotLatest := map[string]string{}, map[string]string{}
	for _, o := range inv.Objects {
		version := cmp.Or(o.Version, "null")
		want, wantLatest[o.Key] = append(want, fmt.Sprint(o.Key, " ", version, " ", o.DeleteMarker)), version
	}
	for _, u := range inv.Uploads {
		want = append(want, u.Object.Key+" "+u.ID)
	}
	listed := func(key, version string, deleteMarker, latest bool) {
		got = append(got, fmt.Sprint(key, " ", version, " ", deleteMarker))
		if latest {
			gotLatest[key] = version
		}
	}
	for _, bucket := range []string{plainBucket, lockedBucket} {
		versions, err := client.ListObjectVersions(t.Context(), &s3.ListObjectVersionsInput{Bucket: &bucket})
		require.NoError(t, err)
		for _, v := range versions.Versions {
			listed(*v.Key, *v.VersionId, false, *v.IsLatest)
		}
		for _, m := range versions.DeleteMarkers {
			listed(*m.Key, *m.VersionId, true, *m.IsLatest)
		}
		uploads, err := client.ListMultipartUploads(t.Context(), &s3.ListMultipartUploadsInput{Bucket: &bucket})
		require.NoError(t, err)
		for _, u := range uploads.Uploads {
			got = append(got, *u.Key+" "+*u.UploadId)
		}
	}
	require.ElementsMatch(t, want, got)
	require.Equal(t, wantLatest, gotLatest)
}

func (o *object) verify(t *testing.T, client *s3.Client) {
	in := &s3.GetObjectInput{Bucket: &o.Bucket, Key: &o.Key, VersionId: optional(o.Version), ChecksumMode: types.ChecksumModeEnabled}
	in.SSECustomerAlgorithm, in.SSECustomerKey, in.SSECustomerKeyMD5 = o.customerKey()
	out, err := client.GetObject(t.Context(), in)
	if errors.As(err, new(*types.InvalidObjectState)) {
		_, err = client.RestoreObject(t.Context(), &s3.RestoreObjectInput{
			Bucket: &o.Bucket, Key: &o.Key, RestoreRequest: &types.RestoreRequest{Days: aws.Int32(1)},
		})
		require.NoError(t, err, o.Key)
		eventually(t, func() error {
			out, err = client.GetObject(t.Context(), in)
			return err
		})
	}
	require.NoError(t, err, o.Key)
	defer out.Body.Close()
	body, err := io.ReadAll(out.Body)
	require.NoError(t, err, o.Key)
	require.True(t, bytes.Equal(o.body(), body), "the body of %s differs", o.Key)

	got := *o
	got.ETag, got.Class, got.Encryption = *out.ETag, out.StorageClass, string(out.ServerSideEncryption)
	got.Retention, got.RetainUntil, got.LegalHold = out.ObjectLockMode, out.ObjectLockRetainUntilDate, out.ObjectLockLegalHoldStatus
	if out.SSECustomerAlgorithm != nil {
		got.Encryption = sseCustomer
	}
	require.Equal(t, *o, got)
	require.Equal(t, map[string]string{"key": o.Key}, out.Metadata)
	require.EqualValues(t, 1, aws.ToInt32(out.TagCount), o.Key)
}
