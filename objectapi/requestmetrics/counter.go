package requestmetrics

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	maxFilters = 2000
	lookupTime = 2 * time.Second // for all buckets of a scrape
)

// Kind is a sort of request.
type Kind uint8

// The kinds, as CloudWatch has them.
const (
	Other Kind = iota
	Get
	Put
	Delete
	Head
	Post
	List
	Select
)

var kindNames = [...]string{"other", "get", "put", "delete", "head", "post", "list", "select"}

// Request is one that was answered.
type Request struct {
	Kind           Kind
	Key            string         // "": it is for the bucket
	Tags           []machine.Pair // of the object, if the request has seen them
	Status         int
	Received, Sent int64 // bytes of bodies
	Took           time.Duration
}

// Counter is a [prometheus.Collector]. Its methods may be called concurrently.
type Counter struct {
	buckets *bucket.Registry

	mu        sync.Mutex
	filters   map[filterID]*counts
	uncounted uint64
}

// filterID is the labels of a filter's series.
type filterID struct{ bucket, id string }

type counts struct {
	bucketID                   uint64
	requests                   [len(kindNames)]uint64
	clientErrors, serverErrors uint64
	received, sent             int64
	took                       time.Duration
	recent                     Recent
}

// NewCounter returns a counter that asks buckets which filters are still there.
func NewCounter(buckets *bucket.Registry) *Counter {
	return &Counter{buckets: buckets, filters: map[filterID]*counts{}}
}

// Add counts a request for each filter of the bucket that matches it.
func (c *Counter) Add(b *bucket.Bucket, r *Request) {
	all, _ := Configs.Of(b) // GetBucketMetricsConfiguration tells of a corrupt one
	for _, e := range all {
		if e.Value.matches(r) {
			c.add(filterID{b.Name, e.ID}, b, r)
		}
	}
}

func (c *Counter) add(id filterID, b *bucket.Bucket, r *Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := c.filters[id]
	if n == nil && len(c.filters) == maxFilters {
		c.uncounted++
		return
	}
	if n == nil || n.bucketID != b.ID {
		n = &counts{bucketID: b.ID, recent: Recent{Owner: b.Owner, Bucket: id.bucket, Filter: id.id}}
		c.filters[id] = n
	}
	n.recent.add(r)
	n.requests[r.Kind]++
	switch r.Status / 100 {
	case 4:
		n.clientErrors++
	case 5:
		n.serverErrors++
	}
	n.received, n.sent, n.took = n.received+r.Received, n.sent+r.Sent, n.took+r.Took
}

func describe(name, help string, more ...string) *prometheus.Desc {
	return prometheus.NewDesc("cairn_s3_bucket_"+name, help, append([]string{"bucket", "filter"}, more...), nil)
}

var (
	requestsDesc  = describe("requests_total", "Requests that match a bucket's metrics filter.", "kind")
	errorsDesc    = describe("errors_total", "Failed requests that match a bucket's metrics filter.", "class")
	receivedDesc  = describe("received_bytes_total", "Request body bytes of requests that match a bucket's metrics filter.")
	sentDesc      = describe("sent_bytes_total", "Response body bytes of requests that match a bucket's metrics filter.")
	secondsDesc   = describe("request_seconds", "Time from the request headers to the end of the response, for requests that match a bucket's metrics filter.")
	uncountedDesc = prometheus.NewDesc("cairn_s3_bucket_uncounted_total", "Filter matches that were not counted because the gateway tracks too many filters.", nil, nil)
)

// Describe implements [prometheus.Collector].
func (c *Counter) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{requestsDesc, errorsDesc, receivedDesc, sentDesc, secondsDesc, uncountedDesc} {
		ch <- d
	}
}

// Collect implements [prometheus.Collector].
func (c *Counter) Collect(ch chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTime)
	defer cancel()
	c.mu.Lock()
	filters, uncounted := maps.Clone(c.filters), c.uncounted
	c.mu.Unlock()
	ch <- prometheus.MustNewConstMetric(uncountedDesc, prometheus.CounterValue, float64(uncounted))
	for id, n := range filters {
		if now, gone := c.forgetDeleted(ctx, id, n); !gone {
			now.collect(ch, id)
		}
	}
}

// forgetDeleted drops the counts of a filter if it is no more, and returns a copy of them.
func (c *Counter) forgetDeleted(ctx context.Context, id filterID, n *counts) (now counts, gone bool) {
	gone = c.deleted(ctx, id, n.bucketID)
	c.mu.Lock()
	defer c.mu.Unlock()
	if gone && c.filters[id] == n {
		delete(c.filters, id)
	}
	return *n, gone
}

// deleted reports whether a filter is known to be no more.
func (c *Counter) deleted(ctx context.Context, id filterID, bucketID uint64) bool {
	b, err := c.buckets.Lookup(ctx, id.bucket)
	if err != nil {
		return store.Is(err, store.KindNotFound)
	}
	all, _ := Configs.Of(b)
	_, found := bucket.Find(all, id.id)
	return !found || b.ID != bucketID
}

func (n *counts) collect(ch chan<- prometheus.Metric, id filterID) {
	counter := func(d *prometheus.Desc, value float64, more ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, value, append([]string{id.bucket, id.id}, more...)...)
	}
	var all uint64
	for kind, count := range n.requests {
		all += count
		counter(requestsDesc, float64(count), kindNames[kind])
	}
	counter(errorsDesc, float64(n.clientErrors), "4xx")
	counter(errorsDesc, float64(n.serverErrors), "5xx")
	counter(receivedDesc, float64(n.received))
	counter(sentDesc, float64(n.sent))
	ch <- prometheus.MustNewConstSummary(secondsDesc, all, n.took.Seconds(), nil, id.bucket, id.id)
}
