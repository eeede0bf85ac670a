package nbd

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Metrics counts requests as the clients of a server see them. A nil *Metrics counts nothing.
type Metrics struct {
	read, write, flush, other prometheus.Observer
	failed, received, sent    prometheus.Counter
}

// NewMetrics registers the metrics with r, which may be nil.
func NewMetrics(r prometheus.Registerer) *Metrics {
	f := promauto.With(r)
	seconds := f.NewHistogramVec(prometheus.HistogramOpts{
		Name: "cairn_nbd_request_seconds", Help: "Time to execute an NBD request, including throttling and failover.",
		Buckets: prometheus.ExponentialBuckets(0.00005, 2.5, 16), // 50 µs to 47 s
	}, []string{"command"})
	counter := func(name, help string) prometheus.Counter {
		return f.NewCounter(prometheus.CounterOpts{Name: name, Help: help})
	}
	return &Metrics{
		read: seconds.WithLabelValues("read"), write: seconds.WithLabelValues("write"),
		flush: seconds.WithLabelValues("flush"), other: seconds.WithLabelValues("other"),
		failed:   counter("cairn_nbd_failed_requests_total", "NBD requests that were answered with EIO or ENOSPC."),
		received: counter("cairn_nbd_received_bytes_total", "Bytes that NBD clients have written."),
		sent:     counter("cairn_nbd_sent_bytes_total", "Bytes that NBD clients have read."),
	}
}

// measure performs a request and counts it.
func (s *session) measure(r *request) error {
	m := s.srv.cfg.Metrics
	if m == nil {
		return s.perform(r)
	}
	began := time.Now()
	err := s.perform(r)
	seconds, bytes := m.other, prometheus.Counter(nil)
	switch r.cmd {
	case cmdRead:
		seconds, bytes = m.read, m.sent
	case cmdWrite:
		seconds, bytes = m.write, m.received
	case cmdFlush:
		seconds = m.flush
	}
	seconds.Observe(time.Since(began).Seconds())
	switch {
	case err == nil && bytes != nil:
		bytes.Add(float64(r.length))
	case err == nil, r.err != nil: // the latter is a malformed request
	case s.hangsUpOn(err): // the client will repeat it
	case errnoOf(err) == eIO, errnoOf(err) == eNoSpc:
		m.failed.Inc()
	}
	return err
}
