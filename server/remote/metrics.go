package remote

import (
	"errors"
	"path"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/store"
)

// metrics are what a server counts.
type metrics struct {
	seconds  *prometheus.HistogramVec
	failed   *prometheus.CounterVec
	received prometheus.Counter
	sent     prometheus.Counter
}

func newMetrics() *metrics {
	return &metrics{
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "cairn_files_call_seconds", Help: "Time from a call's headers to the end of its response.", Buckets: prometheus.ExponentialBuckets(0.0005, 4, 9),
		}, []string{"call"}),
		failed: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cairn_files_failed_calls_total", Help: "Calls that failed because nodes were unavailable, time ran out or space was exhausted.",
		}, []string{"call"}),
		received: prometheus.NewCounter(prometheus.CounterOpts{Name: "cairn_files_received_bytes_total", Help: "Bytes of data that mounts have written."}),
		sent:     prometheus.NewCounter(prometheus.CounterOpts{Name: "cairn_files_sent_bytes_total", Help: "Bytes of data that mounts have read."}),
	}
}

func (m *metrics) register(r prometheus.Registerer) error {
	if r == nil {
		return nil
	}
	return errors.Join(r.Register(m.seconds), r.Register(m.failed), r.Register(m.received), r.Register(m.sent))
}

// counted returns what notes that a call of a path has ended, with an error or without.
func (m *metrics) counted(at string) func(began time.Time, err error) {
	seconds, failed := m.seconds.WithLabelValues(path.Base(at)), m.failed.WithLabelValues(path.Base(at))
	return func(began time.Time, err error) {
		seconds.Observe(time.Since(began).Seconds())
		if err != nil && troubled(err) {
			failed.Inc()
		}
	}
}

// troubled reports whether an error is the cluster's, and no answer to what was asked.
func troubled(err error) bool {
	switch store.KindOf(err) {
	case store.KindInternal, store.KindUnavailable, store.KindTimeout, store.KindCorrupt, store.KindNoSpace:
		return true
	}
	return false
}
