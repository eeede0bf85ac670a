package admin

import (
	"context"
	"fmt"
	"net/http"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/internal/recent"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/store"
)

// statusHandler reports on the health of the cluster.
type statusHandler struct {
	nodes  localNodes
	survey surveyor
}

// surveyor gathers the facts about the cluster and its volumes.
type surveyor struct {
	nodes   localNodes
	volumes *control.Service // nil until it has started
	cache   *surveyCache
}

// surveyCache has the results that requests share.
type surveyCache struct {
	status recent.Value[any]
	losses lossScanner
	sizes  lossScanner // see statusOf
}

func (c *surveyCache) stop() {
	c.status.Stop()
	c.losses.stop()
	c.sizes.stop()
}

func (s surveyor) facts(r *http.Request) (*health.Facts, error) {
	n, err := s.nodes.first()
	if err != nil {
		return nil, err
	}
	return s.collect(r.Context(), n), nil
}

func (h statusHandler) status(r *http.Request, f *health.Facts) (any, error) {
	return h.survey.statusOf(r.Context(), f), nil
}

func (h statusHandler) recentStatus(r *http.Request) (any, error) {
	return h.survey.cache.status.Get(r.Context(), func(ctx context.Context) (any, error) {
		n, err := h.nodes.first()
		if err != nil {
			return nil, err
		}
		return h.survey.statusOf(ctx, h.survey.collect(ctx, n)), nil
	})
}

func (h statusHandler) listNodes(_ *http.Request, f *health.Facts) (any, error) {
	return health.Compute(f).Zones, nil
}

func (h statusHandler) doctor(_ *http.Request, f *health.Facts) (any, error) {
	return health.Doctor(f), nil
}

// ready is for load balancers and for those who wait: it fails while a group has
// no majority.
func (h statusHandler) ready(_ *http.Request, f *health.Facts) (any, error) {
	st := health.Compute(f)
	if st.Verdict == health.Forming {
		return nil, store.Errorf(store.KindUnavailable, "check readiness", "%s", st.Summary)
	}
	for _, g := range st.Metadata.Groups {
		if !g.Quorum || g.Leader == "" {
			return nil, store.Errorf(store.KindUnavailable, "check readiness", "%s has no leader", g.Name)
		}
	}
	return OK{true}, nil
}

func (h statusHandler) census(r *http.Request) (any, error) {
	n, err := h.nodes.firstReady()
	if err != nil {
		return nil, err
	}
	return n.Worker().Census(r.Context())
}

// statusOf returns the status with the provisioned size of the volumes. That has a scan of its
// own, which is repeated much sooner than the one for losses.
func (s surveyor) statusOf(ctx context.Context, f *health.Facts) *health.Status {
	status := health.Compute(f)
	if s.volumes == nil || f.Names["volumes"] == 0 || f.Volumes.Unknown {
		return status
	}
	state := fmt.Sprint(f.Names["volumes"])
	found := s.cache.sizes.get(ctx, state, func(ctx context.Context) (health.VolumeLosses, bool, error) {
		bytes, err := s.volumes.Provisioned(ctx)
		return health.VolumeLosses{Provisioned: bytes}, false, err
	})
	status.Space.Provisioned = found.Provisioned
	return status
}
