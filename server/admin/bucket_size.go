package admin

import (
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// countTime is how long one call goes on counting a bucket whose tally is not complete.
const countTime = 300 * time.Millisecond

func (h bucketHandler) bucketSize(r *http.Request, n *node.Node) (any, error) {
	b, err := measurableBucket(r, n)
	if err != nil {
		return nil, err
	}
	objects := machine.NewClient(n.Store())
	began := time.Now()
	for {
		tally, err := objects.Count(r.Context(), b.NS())
		if err != nil || !tally.Partial || time.Since(began) > countTime {
			return client.BucketSize(tally), err
		}
	}
}

const opMeasureBucket = "measure bucket"

// measurableBucket returns the route's bucket, unless it is a directory of a filesystem.
func measurableBucket(r *http.Request, n *node.Node) (*bucket.Bucket, error) {
	b, err := bucket.NewRegistry(n.Store()).Read(r.Context(), r.PathValue("bucket"))
	if err == nil && b.Has(bucket.FieldDirectory) {
		return nil, &store.Error{Op: opMeasureBucket, Kind: store.KindInvalid, Resource: b.Name, Hint: "the bucket is a directory of a filesystem; use `cairn fs du`"}
	}
	return b, err
}
