package manage

import (
	"cmp"
	"time"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/lifecycle"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/server/gateway"
)

// Buckets has the operations on buckets.
type Buckets struct {
	Nodes      Nodes
	IAM        *iam.Service
	Day        time.Duration // for the minimums of storage classes; 24 hours if zero
	Keys       *kms.Service
	BucketKeys *sse.Keys
	RootKeys   []rootkey.Key
	Files      *fileops.Service // nil until it has started

	// These are nil while the node does not serve S3, and the operations that need them must not be called.
	S3        *gateway.Server
	Lifecycle *lifecycle.Worker
}

const (
	actionCreateBucket = "s3:CreateBucket"
	actionDeleteBucket = "s3:DeleteBucket"
)

// findBucket returns a bucket on which the caller has some actions. As in S3, the names of buckets are public.
func findBucket(c *caller.Caller, nodes Nodes, name string, actions ...string) (*bucket.Bucket, error) {
	registry, err := bucketRegistry(nodes)
	if err != nil {
		return nil, err
	}
	b, err := registry.Read(c.Context(), name)
	if err != nil {
		return nil, err
	}
	return b, authz.AuthorizeBucket(c, b, actions...)
}

// open is the whole authorization of an operation that needs some actions on one bucket.
func (h *Buckets) open(c *caller.Caller, name string, actions ...string) (*bucket.Bucket, error) {
	b, err := findBucket(c, h.Nodes, name, actions...)
	if err != nil {
		return nil, err
	}
	return b, c.Proceed()
}

// each calls f with the buckets that the caller may list.
func (h *Buckets) each(c *caller.Caller, f func(*bucket.Bucket) error) error {
	if err := authz.AuthorizeBucketList(c, c.Scope()); err != nil {
		return err
	}
	if err := c.Proceed(); err != nil {
		return err
	}
	registry, err := bucketRegistry(h.Nodes)
	if err != nil {
		return err
	}
	return registry.Each(c.Context(), c.Scope(), func(b *bucket.Bucket) error {
		if authz.AuthorizeBucketList(c.Viewer(), b.Owner) != nil {
			return nil
		}
		return f(b)
	})
}

// List returns the buckets.
func (h *Buckets) List(c *caller.Caller) ([]client.Bucket, error) {
	names, err := accountNames(c.Context(), h.IAM)
	if err != nil {
		return nil, err
	}
	all := []client.Bucket{}
	err = h.each(c, func(b *bucket.Bucket) error {
		all = append(all, client.Bucket{Name: b.Name, Account: cmp.Or(names[b.Owner], b.Owner), Created: b.Created.Std().UTC()})
		return nil
	})
	return all, err
}

// Create makes a bucket, unless its account has it already.
func (h *Buckets) Create(c *caller.Caller, q client.CreateBucketRequest) error {
	c.Performs(actionCreateBucket)
	owner, err := findAccount(c, h.IAM, q.Account)
	if err == nil {
		err = authz.AuthorizeBucket(c, &bucket.Bucket{Name: q.Name, Owner: owner.CanonicalID}, actionCreateBucket)
	}
	if err != nil {
		return err
	}
	if err := c.Proceed(); err != nil {
		return err
	}
	return h.S3.CreateBucket(audit.Quiet(c.Context()), owner.Name, q.Name)
}

// Delete deletes an empty bucket.
func (h *Buckets) Delete(c *caller.Caller, name string) error {
	c.Performs(actionDeleteBucket)
	b, err := h.open(c, name, actionDeleteBucket)
	if err != nil {
		return err
	}
	return h.S3.DeleteBucket(audit.Quiet(c.Context()), b.Owner, b.Name)
}
