package admin

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
)

// fileMetrics reports what each filesystem has and how fast it may be.
type fileMetrics struct {
	files   fileService
	samples fileSamples
}

var (
	filesystemLabel = []string{"filesystem"}
	descData        = prometheus.NewDesc("cairn_filesystem_data_bytes", "Bytes of data in the filesystem.", filesystemLabel, nil)
	descTiers       = prometheus.NewDesc("cairn_filesystem_tier_bytes", "Bytes of data in a tier, as last counted.", []string{"filesystem", "tier"}, nil)
	descMounts      = prometheus.NewDesc("cairn_filesystem_mounts", "Number of mounts of the filesystem.", filesystemLabel, nil)
	descPermitted   = prometheus.NewDesc("cairn_filesystem_permitted_bytes", "Current write throughput limit, in bytes per second.", filesystemLabel, nil)
	descCredits     = prometheus.NewDesc("cairn_filesystem_burst_credit_bytes", "Burst credits: bytes that may be transferred above the base rate.", filesystemLabel, nil)
	descMetered     = prometheus.NewDesc("cairn_filesystem_metered_bytes_total", "Bytes metered against the throughput limit.", filesystemLabel, nil)
)

// Describe implements prometheus.Collector.
func (m *fileMetrics) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{descData, descTiers, descMounts, descPermitted, descCredits, descMetered} {
		ch <- d
	}
}

const (
	// fileTime is what the filesystems have to answer. Those that do not are left out.
	fileTime = 3 * time.Second
	// filesAtOnce is how many are asked at a time.
	filesAtOnce = 16
)

// Collect implements prometheus.Collector.
func (m *fileMetrics) Collect(ch chan<- prometheus.Metric) {
	files, err := m.files.get()
	if err != nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), fileTime)
	defer cancel()
	all, err := files.List(ctx, "")
	if err != nil {
		return
	}
	samples := m.samples.refresh(all, func(f *catalog.Filesystem) *fileSample {
		l, err := files.Load(ctx, f)
		if err != nil {
			return nil
		}
		s := &fileSample{load: l}
		if tiers, err := files.Tiers(ctx, f, l.Data); err == nil {
			s.tiers = tiers[:]
		}
		return s
	})
	for id, s := range samples {
		emitLoad(id, s.load, ch)
		for tier, bytes := range s.tiers {
			ch <- prometheus.MustNewConstMetric(descTiers, prometheus.GaugeValue, float64(bytes), id, machine.Tier(tier).String())
		}
	}
}

func emitLoad(id string, l *catalog.Load, ch chan<- prometheus.Metric) {
	emit := func(d *prometheus.Desc, t prometheus.ValueType, v uint64) {
		ch <- prometheus.MustNewConstMetric(d, t, float64(v), id)
	}
	emit(descData, prometheus.GaugeValue, l.Data)
	emit(descMounts, prometheus.GaugeValue, l.Mounts)
	if !l.Limited() {
		return
	}
	emit(descPermitted, prometheus.GaugeValue, l.Rate)
	emit(descMetered, prometheus.CounterValue, l.Spent)
	if l.Mode == catalog.Bursting {
		emit(descCredits, prometheus.GaugeValue, l.Credits)
	}
}
