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
func (s *Server) serveMetrics(all prometheus.Gatherer) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		visible := all
		if scopeOf(r) != control.Operator {
			visible = prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
				families, err := all.Gather()
				return s.ownSeries(r.Context(), recordingOf(r).check, families), err
			})
		}
		promhttp.HandlerFor(visible, promhttp.HandlerOpts{}).ServeHTTP(w, r)
	}
}

// ownSeries keeps the series that name no resource, and those of listable resources known to be the caller's.
func (s *Server) ownSeries(ctx context.Context, c *check, families []*dto.MetricFamily) []*dto.MetricFamily {
	owner := c.who.CanonicalID
	ctx, cancel := context.WithTimeout(ctx, fileTime)
	defer cancel()
	owns := map[string]func(context.Context, string, string) bool{"bucket": s.ownsBucket, "volume": s.ownsVolume, "filesystem": s.ownsFilesystem}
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

func (s *Server) ownsFilesystem(ctx context.Context, owner, id string) bool {
	files, err := s.filesystems()
	if err != nil {
		return false
	}
	f, err := files.Find(ctx, id)
	return err == nil && f.Owner == owner
}

func (s *Server) ownsBucket(ctx context.Context, owner, name string) bool {
	registry, err := s.bucketRegistry()
	if err != nil {
		return false
	}
	b, err := registry.Read(ctx, name)
	return err == nil && b.Owner == owner
}
