package sse

import (
	"cmp"
	"context"
	"encoding/json"

	"cairn/kms"
	"cairn/objectapi/bucket"
	"cairn/objectapi/s3err"
	"cairn/store"
)

// arnKey is what S3 itself puts into every context.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/UsingKMSEncryption.html#encryption-context
const arnKey = "aws:s3:arn"

// Resolve returns the id of the KMS key that is named by id, alias or ARN; of none, aws/s3.
func (k *Keys) Resolve(ctx context.Context, name string) (string, error) {
	id, err := k.kms.Resolve(ctx, cmp.Or(name, kms.S3))
	return id, ofKMS(err)
}

func (k *Keys) encrypt(ctx context.Context, b *bucket.Bucket, name string, i *Info, secret []byte) ([]byte, error) {
	sealed, err := k.kms.Encrypt(ctx, i.KeyID, secret, i.context(b, name))
	return sealed, ofKMS(err)
}

func (k *Keys) decrypt(ctx context.Context, b *bucket.Bucket, name string, i *Info, sealed []byte) ([]byte, error) {
	secret, err := k.kms.Decrypt(ctx, sealed, i.context(b, name))
	return secret, ofKMS(err)
}

// context returns what the KMS key binds an object's key to.
func (i *Info) context(b *bucket.Bucket, name string) kms.Context {
	c := kms.Context{}
	if i.Context != "" {
		_ = json.Unmarshal([]byte(i.Context), &c) // parseContext has accepted it
	}
	if c[arnKey] = b.ARN(); !i.BucketKey {
		c[arnKey] += "/" + name
	}
	return c
}

// ofKMS gives what is wrong with a KMS key its S3 form.
func ofKMS(err error) error {
	switch {
	case store.Is(err, store.KindNotFound):
		return s3err.New(s3err.KMSNotFound).Because(err)
	case store.ReasonOf(err) == kms.ReasonKeyState:
		return s3err.New(s3err.KMSDisabled).Because(err)
	}
	return err
}
