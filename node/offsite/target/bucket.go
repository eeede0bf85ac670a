package target

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/internal/awsconfig"
	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/internal/outbound"
)

// bucket is a target in an S3 store.
type bucket struct {
	at      Location
	client  *s3.Client
	objects *offsite.Bucket
	name    string
	prefix  string // empty, or ends with a slash
}

func openBucket(ctx context.Context, at Location) (Store, error) {
	api, err := offsite.NewClient(ctx, at.Endpoint)
	if err != nil {
		return nil, err
	}
	if at.Region != "" {
		api = s3.New(api.Options(), func(o *s3.Options) { o.Region = at.Region })
	}
	name, prefix, _ := strings.Cut(strings.TrimPrefix(at.URL, "s3://"), "/")
	prefix = strings.TrimPrefix(strings.Trim(prefix, "/")+"/", "/")
	b := &bucket{at: at, client: api, objects: offsite.NewBucket(api, name), name: name, prefix: prefix}
	if at.AsOf.IsZero() {
		return b, nil
	}
	return &pastBucket{b, at.AsOf}, nil
}

// RegionOf returns the region in which this process looks for a target, if it has one.
func RegionOf(ctx context.Context, at Location) string {
	if !strings.HasPrefix(at.URL, "s3://") {
		return ""
	}
	cfg, _ := awsconfig.Load(ctx) // Open reports the error
	return cfg.Region
}

func (b *bucket) Where(name string) string { return b.objects.Where(b.prefix + name) }

func (b *bucket) Get(ctx context.Context, name string) ([]byte, error) { return b.get(ctx, name, nil) }

func (b *bucket) get(ctx context.Context, name string, version *string) ([]byte, error) {
	key := b.prefix + name
	out, err := outbound.Get(ctx, b.client, s3.GetObjectInput{Bucket: &b.name, Key: &key, VersionId: version})
	if err != nil {
		return nil, b.objects.Failed("read", key, err)
	}
	defer out.Body.Close()
	body, err := readBody(out.Body, aws.ToInt64(out.ContentLength))
	return body, b.objects.Failed("read", key, err)
}

func (b *bucket) Size(ctx context.Context, name string) (int64, error) {
	key := b.prefix + name
	out, err := b.client.HeadObject(ctx, &s3.HeadObjectInput{Bucket: &b.name, Key: &key})
	if err != nil {
		return 0, b.objects.Failed("find", key, err)
	}
	return aws.ToInt64(out.ContentLength), nil
}

func (b *bucket) Delete(ctx context.Context, name string) error {
	return b.objects.Delete(ctx, b.prefix+name)
}

func (b *bucket) List(ctx context.Context, prefix string, visit func(string, int64) error) error {
	for o, err := range b.objects.List(ctx, b.prefix+prefix) {
		if err != nil {
			return err
		}
		if err := visit(prefix+o.Key, o.Size); err != nil {
			return err
		}
	}
	return nil
}
