package backend

import (
	"context"
	"errors"
	"net/http"
	"strconv"

	"github.com/aws/smithy-go"

	objects "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/server/filebucket"
	"github.com/cairn-storage/cairn/store"
)

// These checks run the steps of S3 that can reject a write, and discard their results. Those of keys
// act for the caller in their context.

// KMSHeaders are the values of a write's headers for SSE-KMS.
type KMSHeaders struct {
	Key, Context string
	BucketKey    bool
}

// CheckEncryption fails if a new object cannot be encrypted under a KMS key and context, or without a
// key under the bucket's default. An upload in parts also decrypts.
func (i *Inspector) CheckEncryption(ctx context.Context, bucket, key string, kms KMSHeaders, inParts bool) error {
	b, err := i.meter.Buckets.Lookup(ctx, bucket)
	if store.Is(err, store.KindNotFound) {
		return nil // it has no key; S3 reports that it is missing
	}
	if err != nil {
		return err
	}
	config, err := sse.Setting.Of(b)
	if err != nil {
		return err
	}
	h := http.Header{}
	if kms.Key != "" {
		h.Set(sse.Header, "aws:kms")
		h.Set(sse.Header+"-Aws-Kms-Key-Id", kms.Key)
		h.Set(sse.Header+"-Context", kms.Context)
		h.Set(sse.Header+"-Bucket-Key-Enabled", strconv.FormatBool(kms.BucketKey))
	}
	choice, err := sse.Choose(h, func() bool { return true }, config)
	if err != nil || choice.Mode != sse.KMS {
		return asResponse(err)
	}
	made, err := i.keys.Generate(ctx, b, key, choice)
	if err == nil && inParts {
		_, err = i.keys.Open(ctx, b, key, made.Envelope, nil)
	}
	return asResponse(err)
}

// CheckRewrap fails if an object's KMS key cannot encrypt it under a new name.
func (i *Inspector) CheckRewrap(ctx context.Context, bucket, from, to string) error {
	b, err := i.meter.Buckets.Lookup(ctx, bucket)
	if err != nil {
		return err
	}
	record, err := i.meter.Objects.Head(ctx, b.NS(), from)
	if err != nil {
		return err
	}
	_, err = i.keys.Rewrap(ctx, b, from, to, record.Encryption)
	return asResponse(err)
}

// CheckFile fails if no exposed directory can take the object.
func CheckFile(key string, r *objects.Record) error { return asResponse(filebucket.CheckNew(key, r)) }

// asResponse gives an error of S3 the form in which a client gets it.
func asResponse(err error) error {
	e, ok := errors.AsType[*s3err.Error](err)
	if !ok {
		return err
	}
	return &Error{smithy.GenericAPIError{Code: string(e.Code), Message: e.Message}, e.Status()}
}
