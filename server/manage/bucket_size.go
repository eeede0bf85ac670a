package manage

import (
	"time"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// countTime is how long one call goes on counting a bucket whose tally is not complete.
const countTime = 300 * time.Millisecond

// Size counts the objects of a bucket.
func (h *Buckets) Size(c *caller.Caller, name string) (*client.BucketSize, error) {
	n, b, err := h.measurable(c, name)
	if err != nil {
		return nil, err
	}
	objects := machine.NewClient(n.Store())
	began := time.Now()
	for {
		tally, err := objects.Count(c.Context(), b.NS())
		if err != nil || !tally.Partial || time.Since(began) > countTime {
			return new(client.BucketSize(tally)), err
		}
	}
}

const opMeasureBucket = "measure bucket"

// measurable returns a bucket that the caller may list, unless it is a directory of a filesystem.
func (h *Buckets) measurable(c *caller.Caller, name string) (*node.Node, *bucket.Bucket, error) {
	n, err := h.Nodes.FirstReady()
	if err != nil {
		return nil, nil, err
	}
	b, err := findBucket(c, h.Nodes, name)
	if err == nil {
		err = authz.AuthorizeListing(c, b, authz.ListBucket)
	}
	if err == nil {
		err = c.Proceed()
	}
	if err == nil && b.Has(bucket.FieldDirectory) {
		err = &store.Error{Op: opMeasureBucket, Kind: store.KindInvalid, Resource: b.Name, Hint: "the bucket is a directory of a filesystem; use `cairn fs du`"}
	}
	return n, b, err
}
