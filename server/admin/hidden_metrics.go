package admin

import (
	"context"
	"net/http"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/store"
)

// serveMetrics shows a caller who reaches only its own account no series of other accounts' buckets,
// volumes and filesystems, nor of those that it may not list.
func serveMetrics(all prometheus.Gatherer) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		visible := all
		if scopeOf(r) != control.Operator {
			visible = prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
				families, err := all.Gather()
				return recordingOf(r).check.ownSeries(r.Context(), families), err
			})
		}
		promhttp.HandlerFor(visible, promhttp.HandlerOpts{}).ServeHTTP(w, r)
	}
}

// ownSeries keeps the series that name no resource, and those of listable resources known to be the caller's.
func (c *check) ownSeries(ctx context.Context, families []*dto.MetricFamily) []*dto.MetricFamily {
	owner := c.who.CanonicalID
	ctx, cancel := context.WithTimeout(ctx, fileTime)
	defer cancel()
	owns := map[string]func(context.Context, string, string) bool{"bucket": c.ownsBucket, "volume": c.ownsVolume, "filesystem": c.ownsFilesystem}
	kinds := map[string]store.Kind{"bucket": store.KindObject, "volume": store.KindBlock, "filesystem": store.KindFile}
	owned := map[string]bool{}
	foreign := func(label *dto.LabelPair) bool {
		lookUp := owns[label.GetName()]
		if lookUp == nil {
			return false
		}
		key := label.GetName() + "=" + label.GetValue()
		if _, known := owned[key]; !known {
			owned[key] = c.listable(kinds[label.GetName()], owner) && lookUp(ctx, owner, label.GetValue())
		}
		return !owned[key]
	}
	for _, family := range families {
		family.Metric = slices.DeleteFunc(family.Metric, func(m *dto.Metric) bool { return slices.ContainsFunc(m.Label, foreign) })
	}
	return slices.DeleteFunc(families, func(family *dto.MetricFamily) bool { return len(family.Metric) == 0 })
}

func (x resources) ownsFilesystem(ctx context.Context, owner, id string) bool {
	f, err := x.files.named(ctx, id)
	return err == nil && f.Owner == owner
}

func (x resources) ownsBucket(ctx context.Context, owner, name string) bool {
	registry, err := x.nodes.bucketRegistry()
	if err != nil {
		return false
	}
	b, err := registry.Read(ctx, name)
	return err == nil && b.Owner == owner
}
