package admin

import (
	"cmp"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/server/gateway"
)

// bucketHandler serves buckets, their usage and their replication.
type bucketHandler struct {
	nodes localNodes
	users *iam.Service
	day   time.Duration
	s3    *gateway.Server // nil: S3 is not served
}

func (h bucketHandler) describeBuckets(r *http.Request) (any, error) {
	registry, err := h.nodes.bucketRegistry()
	if err != nil {
		return nil, err
	}
	names, err := accountNames(r.Context(), h.users)
	if err != nil {
		return nil, err
	}
	all := []client.Bucket{}
	err = registry.Each(r.Context(), scopeOf(r), func(b *bucket.Bucket) error {
		if !inScope(r, b.Owner) {
			return nil
		}
		all = append(all, client.Bucket{Name: b.Name, Account: cmp.Or(names[b.Owner], b.Owner), Created: b.Created.Std().UTC()})
		return nil
	})
	return all, err
}

func (h bucketHandler) createBucket(r *http.Request, req client.CreateBucketRequest) (any, error) {
	if h.s3 == nil {
		return nil, errNoS3
	}
	return nil, h.s3.CreateBucket(audit.Quiet(r.Context()), req.Account, req.Name)
}

func (h bucketHandler) deleteBucket(r *http.Request) (any, error) {
	if h.s3 == nil {
		return nil, errNoS3
	}
	registry, err := h.nodes.bucketRegistry()
	if err != nil {
		return nil, err
	}
	b, err := registry.Read(r.Context(), r.PathValue("bucket"))
	if err != nil {
		return nil, err
	}
	return nil, h.s3.DeleteBucket(audit.Quiet(r.Context()), b.Owner, b.Name)
}
