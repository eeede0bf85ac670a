package sources

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/monitor"
	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/tally"
	"github.com/cairn-storage/cairn/store"
)

// The metrics of the whole cluster belong to the root account. The first four have the dimension Service.
const (
	clusterNamespace = metric.Reserved + "Cairn"

	requestsMetric = "Requests"
	errorsMetric   = "Errors"
	bytesMetric    = "BytesTransferred"
	latencyMetric  = "LatencyP99"
	usedMetric     = "UsedBytes"
	writableMetric = "WritableBytes"
)

func clusterOf(ctx context.Context, users *iam.Service, emit monitor.Emit) (resource, error) {
	root, err := users.Find(ctx, iam.RootAccount)
	return resource{emit: emit, owner: root.CanonicalID, namespace: clusterNamespace}, err
}

// Load is the source of the requests that this process has served, by service.
func Load(users *iam.Service, count func(context.Context) (client.NodeLoad, error)) monitor.Source {
	before := map[string]client.ServiceLoad{}
	return func(ctx context.Context, emit monitor.Emit) error {
		load, err := count(ctx)
		if err != nil {
			return err
		}
		for service, now := range load.Services {
			if was := before[service]; now.Requests > was.Requests {
				cluster, err := clusterOf(ctx, users, emit)
				if err != nil {
					return err
				}
				emitLoad(cluster.by("Service", service), was, now)
			}
			before[service] = now
		}
		return nil
	}
}

func emitLoad(r resource, was, now client.ServiceLoad) {
	requests := float64(now.Requests - was.Requests)
	r.samples(requestsMetric, metric.Count, tally.Of(requests))
	r.samples(errorsMetric, metric.Count, tally.Of(float64(now.Errors-was.Errors)))
	r.samples(bytesMetric, metric.Bytes, tally.Of(float64(now.ReceivedBytes+now.SentBytes-was.ReceivedBytes-was.SentBytes)))
	buckets, below := map[client.Seconds]float64{}, uint64(0)
	for i, b := range now.Latency {
		if i < len(was.Latency) {
			b.Requests -= was.Latency[i].Requests
		}
		buckets[b.AtMost], below = float64(b.Requests)-float64(below), b.Requests
	}
	r.samples(latencyMetric, metric.Seconds, tally.Of(float64(tally.Quantile(buckets, requests, 0.99))))
}

// Space is the survey of the disks' raw bytes. A cluster that stores nothing is not surveyed.
func Space(names store.Names, users *iam.Service, measure func(context.Context) (used, writable float64, err error)) monitor.Survey {
	return monitor.Survey{
		Name: "space", Every: 15 * time.Minute,
		Wanted: func(ctx context.Context) (some bool, err error) {
			for _, kind := range []store.NameKind{store.NameBucket, store.NameVolume, store.NameFilesystem} {
				some, err = anyOf(names, kind)(ctx)
				if some || err != nil {
					break
				}
			}
			return some, err
		},
		Measure: func(ctx context.Context, emit monitor.Emit) error {
			cluster, err := clusterOf(ctx, users, emit)
			if err != nil {
				return err
			}
			used, writable, err := measure(ctx)
			if err == nil {
				cluster.level(usedMetric, metric.Bytes, used)
				cluster.level(writableMetric, metric.Bytes, writable)
			}
			return err
		},
	}
}
