package cloudtrail

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/audit/history"
	"github.com/cairn-storage/cairn/account/audit/trail"
)

type metrics struct {
	prometheus.Collector
	kept, omitted, lost, late prometheus.Counter
	deliveries                *prometheus.CounterVec
}

func newMetrics(w *history.Writer) *metrics {
	records := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "cairn_audit_records_total", Help: "Audit records by outcome: stored, omitted from the event history under overload, or lost because the buffer was full.",
	}, []string{"outcome"})
	held := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "cairn_audit_waiting_bytes", Help: "Bytes of audit records that are only in memory.",
	}, func() float64 { return float64(w.Held()) })
	m := &metrics{
		kept: records.WithLabelValues("kept"), omitted: records.WithLabelValues("omitted"), lost: records.WithLabelValues("lost"),
		late: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "cairn_audit_late_total", Help: "Changes that were acknowledged before their audit record was durable.",
		}),
		deliveries: trail.NewCounter(),
	}
	m.Collector = prometheus.CollectorFunc(func(ch chan<- prometheus.Metric) {
		for _, c := range []prometheus.Collector{records, held, m.late, m.deliveries} {
			c.Collect(ch)
		}
	})
	return m
}
