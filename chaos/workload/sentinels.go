package workload

import (
	"context"
	"fmt"
	"math/rand/v2"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/client"
)

// inlineSize is the largest object that is stored in the metadata, and so travels in Raft's appends.
const inlineSize = 4 << 10

// Sentinel is an object whose reads and writes show whether a part of the cluster serves.
type Sentinel struct {
	Object
	Kind string // such as "a small object in group 1"
}

// SmallObject returns a new object that is stored in the metadata.
func SmallObject(bucket, key string) Object {
	return Object{Bucket: bucket, Key: key, Value: history.Value(1 + rand.Uint32()>>1), Size: inlineSize}
}

// WriteSentinels stores a small object in each of some metadata groups, and a large one. Their keys
// begin with prefix. It may be repeated after an error.
func (g Gateway) WriteSentinels(ctx context.Context, groups []uint32, prefix string) (all []Sentinel, err error) {
	for _, group := range groups {
		bucket := fmt.Sprintf("%s-group-%d", resource, group)
		err := g.createBucketIn(ctx, bucket, group)
		if err != nil {
			return nil, err
		}
		all = append(all, Sentinel{SmallObject(bucket, prefix+"small"), fmt.Sprintf("a small object in group %d", group)})
	}
	large := SmallObject(all[0].Bucket, prefix+"large")
	large.Size = SampleSize
	all = append(all, Sentinel{large, "a large object"})
	for _, s := range all {
		err := g.Put(ctx, s.Object)
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// createBucketIn makes a bucket unless it exists, and moves it to a group.
func (g Gateway) createBucketIn(ctx context.Context, bucket string, group uint32) error {
	err := g.CreateBucket(ctx, bucket)
	if err != nil {
		return err
	}
	api, err := g.Node.AdminClient()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, gatewayTime)
	defer cancel()
	list, err := api.Ranges(ctx, bucket)
	if err != nil {
		return err
	}
	if rangeOf(list.Ranges, "").Group != group && !moved(ctx, api, client.RangeRequest{Name: bucket, Group: group}) {
		return fmt.Errorf("bucket %s has not moved to group %d", bucket, group)
	}
	return nil
}
