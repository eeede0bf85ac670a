package admin

import (
	"cmp"
	"net/http"
	"strconv"
	"time"

	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/server/sources"
	"github.com/cairn-storage/cairn/store"
)

// ServeHistory lets the API read the metric store.
func (s *Server) ServeHistory(db *metric.DB) { s.metrics.Store(db) }

func (s *Server) history(r *http.Request) (any, error) {
	const shortest, longest = 600, 60 * 24 * 3600
	seconds, err := strconv.Atoi(cmp.Or(r.URL.Query().Get("span_s"), "3600"))
	if err != nil || seconds < shortest || seconds > longest {
		return nil, store.Errorf(store.KindInvalid, "read history", "span_s must be from %d (ten minutes) to %d (60 days)", shortest, longest)
	}
	db := s.metrics.Load()
	if db == nil {
		return nil, &store.Error{Op: "read history", Kind: store.KindUnavailable, Hint: "the node is still starting; see `cairn status`"}
	}
	return sources.History(r.Context(), db, s.cfg.IAM, clustertime.Now(), time.Duration(seconds)*time.Second)
}

func (s *Server) trace(r *http.Request) (any, error) {
	q := r.URL.Query()
	return s.cfg.Inspector.Trace(r.Context(), client.TraceQuery{Match: q.Get("match"), ErrorsOnly: q.Get("errors") == "true"}), nil
}
