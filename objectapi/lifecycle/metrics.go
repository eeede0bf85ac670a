package lifecycle

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Metrics count the work of one gateway.
type Metrics struct {
	prometheus.Collector               // of all the others
	passes, examined                   prometheus.Counter
	actions, failures, restores, reads *prometheus.CounterVec
}

// NewMetrics returns metrics that are not registered.
func NewMetrics() *Metrics {
	opts := func(name, help string) prometheus.CounterOpts {
		return prometheus.CounterOpts{Name: "cairn_s3_" + name + "_total", Help: help}
	}
	all := prometheus.NewRegistry()
	add := promauto.With(all)
	m := &Metrics{
		Collector: all,
		passes:    add.NewCounter(opts("lifecycle_passes", "Lifecycle passes finished.")),
		examined:  add.NewCounter(opts("lifecycle_examined", "Versions and uploads that lifecycle passes examined.")),
		actions:   add.NewCounterVec(opts("lifecycle_actions", "Lifecycle actions carried out."), []string{"action"}),
		failures:  add.NewCounterVec(opts("lifecycle_failures", "Lifecycle actions that failed and wait for the next pass."), []string{"action"}),
		restores:  add.NewCounterVec(opts("restores", "Restores that were started, completed or expired."), []string{"step"}),
		reads:     add.NewCounterVec(opts("tiering_reads", "Reads of objects in INTELLIGENT_TIERING that were the object's first of the day."), []string{"result"}),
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
