// Package sources gives what the services count the names that AWS's metrics have. It counts
// nothing itself and keeps nothing: it takes what was counted, or asks the metadata.
//
// A point goes to the account that owns the bucket, volume or filesystem, whoever has used it.
//
// Sources:
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/metrics-dimensions.html,
// https://docs.aws.amazon.com/ebs/latest/userguide/using_cloudwatch_ebs.html,
// https://docs.aws.amazon.com/efs/latest/ug/efs-metrics.html
package sources

import (
	"github.com/cairn-storage/cairn/account/monitor"
	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/internal/tally"
)

// resource emits the metrics that have the same dimensions.
type resource struct {
	emit       monitor.Emit
	owner      string
	namespace  string
	dimensions []metric.Dimension
}

// by returns the resource with one more dimension.
func (r resource) by(name, value string) resource {
	r.dimensions = append([]metric.Dimension{{Name: name, Value: value}}, r.dimensions...)
	return r
}

func (r resource) point(name string, unit metric.Unit, t tally.Tally) metric.Point {
	return metric.Point{Metric: metric.Metric{Namespace: r.namespace, MetricName: name, Dimensions: r.dimensions}, Unit: unit, Tally: t}
}

// samples emits what adds up with what other processes emit.
func (r resource) samples(name string, unit metric.Unit, t tally.Tally) {
	r.emit(r.owner, r.point(name, unit, t))
}

// level emits what other processes may see too.
func (r resource) level(name string, unit metric.Unit, v float64) {
	p := r.point(name, unit, tally.Of(v))
	p.Level = true
	r.emit(r.owner, p)
}
