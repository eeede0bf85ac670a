package host

import "github.com/prometheus/client_golang/prometheus"

// metrics are of the volumes that this process serves, as they are at the moment of a
// scrape: a volume that goes elsewhere takes its metrics along. The names are those of
// the volume metrics of CloudWatch, in Prometheus's spelling.
type metrics struct{ host *Host }

// volumeMetric is a metric of each volume.
type volumeMetric struct {
	desc  *prometheus.Desc
	kind  prometheus.ValueType
	value func(*Stats) float64
}

func counter(name, help string, value func(*Stats) float64) volumeMetric {
	return volumeMetric{prometheus.NewDesc("cairn_volume_"+name, help, []string{"volume"}, nil), prometheus.CounterValue, value}
}

func gauge(name, help string, value func(*Stats) float64) volumeMetric {
	m := counter(name, help, value)
	m.kind = prometheus.GaugeValue
	return m
}

var (
	descServed = prometheus.NewDesc("cairn_volumes_served", "Volumes that this process serves.", nil, nil)

	volumeMetrics = []volumeMetric{
		counter("read_ops_total", "Reads.", func(s *Stats) float64 { return float64(s.Reads) }),
		counter("write_ops_total", "Writes.", func(s *Stats) float64 { return float64(s.Writes) }),
		counter("read_bytes_total", "Bytes read.", func(s *Stats) float64 { return float64(s.ReadBytes) }),
		counter("write_bytes_total", "Bytes written.", func(s *Stats) float64 { return float64(s.WriteBytes) }),
		counter("read_seconds_total", "Total time spent on reads.", func(s *Stats) float64 { return s.ReadTime.Seconds() }),
		counter("write_seconds_total", "Total time spent on writes.", func(s *Stats) float64 { return s.WriteTime.Seconds() }),
		counter("failed_ops_total", "Requests that failed or were canceled.", func(s *Stats) float64 { return float64(s.Failed) }),
		counter("idle_seconds_total", "Total time without any request.", func(s *Stats) float64 { return s.Idle.Seconds() }),
		gauge("queue_length", "Requests that are queued or running.", func(s *Stats) float64 { return float64(s.Queue) }),
		gauge("burst_balance", "Share of the burst credits that is left.", func(s *Stats) float64 { return s.Balance }),
		gauge("dirty_bytes", "Memory used by writes that are not yet flushed to blobs.", func(s *Stats) float64 { return float64(s.Dirty) }),
		gauge("journal_lag_bytes", "Bytes that are in the journal and not in blobs yet.", func(s *Stats) float64 { return float64(s.Lag) }),
		gauge("journal_holders", "Disks that hold a replica of the journal.", func(s *Stats) float64 { return float64(len(s.Holders)) }),
	}
)

// Describe implements [prometheus.Collector].
func (m metrics) Describe(ch chan<- *prometheus.Desc) {
	ch <- descServed
	for _, v := range volumeMetrics {
		ch <- v.desc
	}
}

// Collect implements [prometheus.Collector].
func (m metrics) Collect(ch chan<- prometheus.Metric) {
	served := 0
	for _, p := range m.host.all() {
		s := p.stats()
		if s.Owner == "" {
			continue
		}
		served++
		for _, v := range volumeMetrics {
			ch <- prometheus.MustNewConstMetric(v.desc, v.kind, v.value(&s), p.id.String())
		}
	}
	ch <- prometheus.MustNewConstMetric(descServed, prometheus.GaugeValue, float64(served))
}
