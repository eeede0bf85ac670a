package notify

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Metrics is a collector of what one gateway delivers. The gauges of a bucket are there while
// its job runs on that gateway, which it does on some as long as anything is owed.
type Metrics struct {
	prometheus.Collector // of all the others
	delivered, failed    prometheus.Counter
	dropped              *prometheus.CounterVec
	pending, age         *prometheus.GaugeVec
}

// NewMetrics returns metrics that are not registered.
func NewMetrics() *Metrics {
	feed := []string{"bucket", "target"}
	all := prometheus.NewRegistry()
	add := promauto.With(all)
	m := &Metrics{
		Collector: all,
		delivered: add.NewCounter(prometheus.CounterOpts{Name: "cairn_s3_events_delivered_total", Help: "Events that targets have acknowledged."}),
		failed:    add.NewCounter(prometheus.CounterOpts{Name: "cairn_s3_events_failures_total", Help: "Event deliveries that failed and will be retried."}),
		dropped:   add.NewCounterVec(prometheus.CounterOpts{Name: "cairn_s3_events_dropped_total", Help: "Events that were dropped without being delivered."}, []string{"reason"}),
		pending:   add.NewGaugeVec(prometheus.GaugeOpts{Name: "cairn_s3_events_pending", Help: "Events that wait for a target."}, feed),
		age:       add.NewGaugeVec(prometheus.GaugeOpts{Name: "cairn_s3_events_oldest_seconds", Help: "Age of the oldest event that waits for a target."}, feed),
	}
	for _, reason := range []string{"expired", "full", "unconfigured"} { // so that the first loss is an increase
		m.dropped.WithLabelValues(reason)
	}
	return m
}

func (m *Metrics) waiting(bucket, target string, events int, age time.Duration) {
	m.pending.WithLabelValues(bucket, target).Set(float64(events))
	m.age.WithLabelValues(bucket, target).Set(max(age, 0).Seconds())
}

func (m *Metrics) forget(bucket string) {
	m.pending.DeletePartialMatch(prometheus.Labels{"bucket": bucket})
	m.age.DeletePartialMatch(prometheus.Labels{"bucket": bucket})
}
