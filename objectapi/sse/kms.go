package sse

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// arnKey is what S3 itself puts into every context.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/UsingKMSEncryption.html#encryption-context
const arnKey = "aws:s3:arn"

// Resolve returns the id of the KMS key that is named for a bucket by id, alias or ARN; of
// none, aws/s3. An alias is one of the caller's account, as at AWS.
func (k *Keys) Resolve(ctx context.Context, b *bucket.Bucket, name string) (string, error) {
	id, err := k.kms.Resolve(ctx, b.Owner, cmp.Or(name, kms.S3))
	return id, ofKMS(err)
}

// ARN returns that of the KMS key of an id.
func (k *Keys) ARN(ctx context.Context, region, id string) string { return k.kms.ARN(ctx, region, id) }

func (k *Keys) encrypt(ctx context.Context, b *bucket.Bucket, name string, i *Info, secret []byte) ([]byte, error) {
	sealed, err := k.kms.Encrypt(ctx, i.KeyID, secret, i.use("GenerateDataKey", b, name))
	return sealed, ofKMS(err)
}

func (k *Keys) decrypt(ctx context.Context, b *bucket.Bucket, name string, i *Info, sealed []byte) ([]byte, error) {
	secret, err := k.kms.Decrypt(ctx, sealed, i.use("Decrypt", b, name))
	return secret, ofKMS(err)
}

// use returns that of the KMS key for an object's key, with what it binds that to.
func (i *Info) use(action string, b *bucket.Bucket, name string) kms.Use {
	c := kms.Context{}
	if i.Context != "" {
		_ = json.Unmarshal([]byte(i.Context), &c) // parseContext has accepted it
	}
	if c[arnKey] = b.ARN(); !i.BucketKey {
		c[arnKey] += "/" + name
	}
	return kms.Use{Action: action, Via: kms.ViaS3, Context: c, Quiet: i.BucketKey}
}

// ofKMS gives what is wrong with a KMS key its S3 form.
func ofKMS(err error) error {
	switch {
	case errors.Is(err, kms.ErrLost):
		return ErrLost
	case store.Is(err, store.KindNotFound):
		return s3err.New(s3err.KMSNotFound).Because(err)
	case store.ReasonOf(err) == kms.ReasonKeyState:
		return s3err.New(s3err.KMSDisabled).Because(err)
	case store.ReasonOf(err) == kms.ReasonAccess:
		return s3err.Msg(s3err.AccessDenied, errors.Unwrap(err).Error())
	}
	return err
}
