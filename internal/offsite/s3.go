package offsite

import (
	"bytes"
	"context"
	"errors"
	"io"
	"iter"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go"
	"github.com/aws/smithy-go/middleware"

	"github.com/cairn-storage/cairn/internal/awsconfig"
	"github.com/cairn-storage/cairn/internal/outbound"
	"github.com/cairn-storage/cairn/store"
)

// NewClient returns a client of an S3 store as the environment and the shared
// configuration of AWS's tools describe it. An endpoint that is not empty goes before
// theirs.
func NewClient(ctx context.Context, endpoint string) (*s3.Client, error) {
	cfg, err := awsconfig.Load(ctx)
	if err != nil {
		return nil, &store.Error{Op: "read the S3 configuration", Kind: store.KindInvalid, Err: err, Hint: "see AWS_PROFILE, AWS_CONFIG_FILE and ~/.aws"}
	}
	if _, err := cfg.Credentials.Retrieve(ctx); err != nil {
		return nil, &store.Error{Op: "find S3 credentials", Kind: store.KindDenied, Err: err, Hint: "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE"}
	}
	return s3.NewFromConfig(cfg, func(o *s3.Options) {
		if endpoint != "" {
			o.BaseEndpoint = &endpoint
		}
	}, outbound.Configure), nil
}

// maxObject bounds what is read of an object, in bytes: the manifest of 64 TiB has a
// tenth.
const maxObject = 64 << 20

// Bucket is the few things that are asked of a store. Its methods may be called concurrently.
type Bucket struct {
	client *s3.Client
	name   string
	clock  atomic.Int64 // Unix seconds
}

// NewBucket returns a bucket. Nothing is asked of the store yet.
func NewBucket(client *s3.Client, name string) *Bucket { return &Bucket{client: client, name: name} }

// Now returns what the store's clock said in its last answer.
func (b *Bucket) Now() time.Time { return time.Unix(b.clock.Load(), 0).UTC() }

func (b *Bucket) answered(m middleware.Metadata) {
	at, ok := awsmiddleware.GetServerTime(m)
	if !ok {
		at = time.Now()
	}
	b.clock.Store(at.Unix())
}

// Where returns the URL of a key.
func (b *Bucket) Where(key string) string { return "s3://" + b.name + "/" + key }

// Put stores an object, whole or not at all.
func (b *Bucket) Put(ctx context.Context, key string, body []byte) error {
	out, err := b.client.PutObject(ctx, &s3.PutObjectInput{Bucket: &b.name, Key: &key, Body: bytes.NewReader(body)})
	if err != nil {
		return b.Failed("write", key, err)
	}
	b.answered(out.ResultMetadata)
	return nil
}

// Get returns an object, in buf if that is large enough.
func (b *Bucket) Get(ctx context.Context, key string, buf []byte) ([]byte, error) {
	out, err := outbound.Get(ctx, b.client, s3.GetObjectInput{Bucket: &b.name, Key: &key})
	if err != nil {
		return nil, b.Failed("read", key, err)
	}
	defer out.Body.Close()
	b.answered(out.ResultMetadata)
	body := bytes.NewBuffer(buf[:0])
	if _, err := body.ReadFrom(io.LimitReader(out.Body, maxObject)); err != nil {
		return nil, b.Failed("read", key, err)
	}
	return body.Bytes(), nil
}

// Delete deletes an object; one that is not there is no error.
func (b *Bucket) Delete(ctx context.Context, key string) error {
	_, err := b.client.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &b.name, Key: &key})
	if err = b.Failed("delete", key, err); store.Is(err, store.KindNotFound) {
		return nil
	}
	return err
}

// Object is an entry of a list.
type Object struct {
	Key  string // without what was asked for
	Size int64
}

// List returns the objects whose keys begin with a prefix.
func (b *Bucket) List(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return b.list(ctx, prefix, nil)
}

// Children is List for one level: all that is in a folder is one entry, with "/" at its end.
func (b *Bucket) Children(ctx context.Context, prefix string) iter.Seq2[Object, error] {
	return b.list(ctx, prefix, aws.String("/"))
}

// Names returns the entries of a folder, which is "" or ends with "/".
func (b *Bucket) Names(ctx context.Context, folder string) (names []string, err error) {
	for o, err := range b.Children(ctx, folder) {
		if err != nil {
			return nil, err
		}
		names = append(names, strings.TrimSuffix(o.Key, "/"))
	}
	return names, nil
}

func (b *Bucket) list(ctx context.Context, prefix string, delimiter *string) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) {
		pages := s3.NewListObjectsV2Paginator(b.client, &s3.ListObjectsV2Input{Bucket: &b.name, Prefix: &prefix, Delimiter: delimiter})
		for pages.HasMorePages() {
			p, err := pages.NextPage(ctx)
			if err != nil {
				yield(Object{}, b.Failed("list", prefix, err))
				return
			}
			b.answered(p.ResultMetadata)
			for _, folder := range p.CommonPrefixes {
				p.Contents = append(p.Contents, types.Object{Key: folder.Prefix})
			}
			for _, o := range p.Contents {
				if !yield(Object{strings.TrimPrefix(aws.ToString(o.Key), prefix), aws.ToInt64(o.Size)}, nil) {
					return
				}
			}
		}
	}
}

// Failed is the one table from the errors of S3 to ours.
func (b *Bucket) Failed(what, key string, err error) error {
	if err == nil {
		return nil
	}
	e := &store.Error{
		Op: what, Kind: store.KindUnavailable, Resource: b.Where(key), Err: err,
		Hint: "run the command again when the store is reachable",
	}
	var api smithy.APIError
	var answer interface{ HTTPStatusCode() int }
	var issuer *awsconfig.IssuerError
	switch {
	case errors.As(err, &issuer) && (issuer.Status == http.StatusBadRequest || issuer.Status == http.StatusForbidden):
		e.Kind, e.Hint = store.KindDenied, "test the credentials with `aws sts get-caller-identity`"
	case issuer != nil:
		e.Hint = "run the command again when the service that issues the credentials is reachable"
	case errors.As(err, &api) && api.ErrorCode() == "NoSuchBucket":
		e.Kind, e.Hint = store.KindInvalid, "create the bucket first, or check the endpoint"
	case api != nil && api.ErrorCode() == "ExpiredToken":
		e.Kind, e.Hint = store.KindDenied, "renew the temporary credentials"
	case api != nil && api.ErrorCode() == "BadRequest": // the response to a HEAD request has no body that says why
		e.Kind, e.Hint = store.KindInvalid, "check the endpoint and the region, or renew the temporary credentials"
	case !errors.As(err, &answer):
	case answer.HTTPStatusCode() == http.StatusNotFound:
		e.Kind, e.Hint = store.KindNotFound, ""
	case answer.HTTPStatusCode() == http.StatusForbidden:
		e.Kind, e.Hint = store.KindDenied, "check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY or AWS_PROFILE, and the key's permissions"
	case answer.HTTPStatusCode() < http.StatusInternalServerError && answer.HTTPStatusCode() >= http.StatusMultipleChoices:
		e.Kind, e.Hint = store.KindInvalid, "check the endpoint and the region"
	}
	return e
}
