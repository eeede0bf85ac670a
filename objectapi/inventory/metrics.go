package inventory

import "github.com/prometheus/client_golang/prometheus"

// What becomes of a report.
const (
	delivered = "delivered"
	refused   = "refused"
)

// Metrics counts what a worker does. It is a prometheus.Collector.
type Metrics struct {
	reports *prometheus.CounterVec
	entries prometheus.Counter
}

// NewMetrics returns metrics at zero.
func NewMetrics() *Metrics {
	m := &Metrics{
		reports: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cairn_s3_inventory_reports_total", Help: "Inventory reports that were delivered, or rejected by their destination.",
		}, []string{"result"}),
		entries: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "cairn_s3_inventory_entries_total", Help: "Objects and versions written to inventory reports.",
		}),
	}
	m.reports.WithLabelValues(delivered)
	m.reports.WithLabelValues(refused)
	return m
}

// Describe implements prometheus.Collector.
func (m *Metrics) Describe(c chan<- *prometheus.Desc) { prometheus.DescribeByCollect(m, c) }

// Collect implements prometheus.Collector.
func (m *Metrics) Collect(c chan<- prometheus.Metric) {
	m.reports.Collect(c)
	m.entries.Collect(c)
}
