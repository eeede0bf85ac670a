package lifecycle

import "github.com/prometheus/client_golang/prometheus"

// Metrics count the work of one gateway.
type Metrics struct {
	passes, examined                   prometheus.Counter
	actions, failures, restores, reads *prometheus.CounterVec
}

// NewMetrics returns metrics that are not registered.
func NewMetrics() *Metrics {
	opts := func(name, help string) prometheus.CounterOpts {
		return prometheus.CounterOpts{Name: "cairn_s3_" + name + "_total", Help: help}
	}
	m := &Metrics{
		passes:   prometheus.NewCounter(opts("lifecycle_passes", "Lifecycle passes finished.")),
		examined: prometheus.NewCounter(opts("lifecycle_examined", "Versions and uploads that lifecycle passes examined.")),
		actions:  prometheus.NewCounterVec(opts("lifecycle_actions", "Lifecycle actions carried out."), []string{"action"}),
		failures: prometheus.NewCounterVec(opts("lifecycle_failures", "Lifecycle actions that failed and wait for the next pass."), []string{"action"}),
		restores: prometheus.NewCounterVec(opts("restores", "Restores that were started, completed or expired."), []string{"step"}),
		reads:    prometheus.NewCounterVec(opts("tiering_reads", "Reads of objects in INTELLIGENT_TIERING that were the object's first of the day."), []string{"result"}),
	}
	// A rate needs the zero before the first event.
	for _, k := range Kinds {
		m.actions.WithLabelValues(string(k))
	}
	zeroes(m.failures, string(KindTransition), string(KindTier), string(KindAbort))
	zeroes(m.restores, "begun", "completed", "expired")
	zeroes(m.reads, "noted", "lost")
	return m
}

func zeroes(v *prometheus.CounterVec, labels ...string) {
	for _, l := range labels {
		v.WithLabelValues(l)
	}
}

// Describe implements [prometheus.Collector].
func (m *Metrics) Describe(ch chan<- *prometheus.Desc) {
	for _, c := range m.collectors() {
		c.Describe(ch)
	}
}

// Collect implements [prometheus.Collector].
func (m *Metrics) Collect(ch chan<- prometheus.Metric) {
	for _, c := range m.collectors() {
		c.Collect(ch)
	}
}

func (m *Metrics) collectors() []prometheus.Collector {
	return []prometheus.Collector{m.passes, m.examined, m.actions, m.failures, m.restores, m.reads}
}
