package inventory

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// What becomes of a report.
const (
	delivered = "delivered"
	refused   = "refused"
)

// Metrics counts what a worker does. It is a prometheus.Collector.
type Metrics struct {
	prometheus.Collector // of all the others
	reports              *prometheus.CounterVec
	entries              prometheus.Counter
}

// NewMetrics returns metrics at zero.
func NewMetrics() *Metrics {
	all := prometheus.NewRegistry()
	add := promauto.With(all)
	m := &Metrics{
		Collector: all,
		reports: add.NewCounterVec(prometheus.CounterOpts{
			Name: "cairn_s3_inventory_reports_total", Help: "Inventory reports that were delivered, or rejected by their destination.",
		}, []string{"result"}),
		entries: add.NewCounter(prometheus.CounterOpts{
			Name: "cairn_s3_inventory_entries_total", Help: "Objects and versions written to inventory reports.",
		}),
	}
	m.reports.WithLabelValues(delivered)
	m.reports.WithLabelValues(refused)
	return m
}
