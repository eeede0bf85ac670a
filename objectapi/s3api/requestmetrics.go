package s3api

import (
	"time"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/requestmetrics"
)

var metricsSetting = namedSetting[requestmetrics.Config]{
	Named: requestmetrics.Configs, root: requestmetrics.Root, listRoot: "ListMetricsConfigurationsResult",
	id: func(c *requestmetrics.Config) string { return c.ID },
}

// countedAs has the operations that are of a kind of their own in the metrics of buckets.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/metrics-dimensions.html
var countedAs = map[string]requestmetrics.Kind{
	"ListObjects": requestmetrics.List, "ListObjectsV2": requestmetrics.List, "ListObjectVersions": requestmetrics.List,
	"ListMultipartUploads": requestmetrics.List, "ListParts": requestmetrics.List,
	"DeleteObjects": requestmetrics.Delete, "SelectObjectContent": requestmetrics.Select, "HeadBucket": requestmetrics.Head,
}

// countedMethods has the kinds of all other requests for objects.
var countedMethods = map[string]requestmetrics.Kind{
	get: requestmetrics.Get, put: requestmetrics.Put, remove: requestmetrics.Delete, head: requestmetrics.Head, post: requestmetrics.Post,
}

// RequestMetrics returns the counts of the requests that buckets' filters match.
func (g *Gateway) RequestMetrics() *requestmetrics.Counter { return g.observer.byBucket }

// count tells the metrics of a bucket of a request that was answered.
func (q *request) count(b *bucket.Bucket) {
	r := requestmetrics.Request{Key: q.key, Status: q.w.status, Received: q.received, Sent: q.w.sent, Took: time.Since(q.began)}
	var special bool
	if r.Kind, special = countedAs[q.opName()]; !special && q.key != "" {
		r.Kind = countedMethods[q.r.Method]
	}
	if r.Tags = q.createdTags; q.found != nil {
		r.Tags = q.found.Tags
	}
	q.g.observer.byBucket.Add(b, &r)
}
