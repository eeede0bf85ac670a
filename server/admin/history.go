package admin

import (
	"cmp"
	"net/http"
	"strconv"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/server/inspect"
	"github.com/cairn-storage/cairn/server/manage"
	"github.com/cairn-storage/cairn/server/sources"
	"github.com/cairn-storage/cairn/store"
)

// activityHandler shows what the nodes do and have done.
type activityHandler struct {
	names     *manage.Names
	users     *iam.Service
	inspector *inspect.Inspector
	metrics   *metric.DB // nil until it has started
}

func (h activityHandler) history(r *http.Request) (any, error) {
	const shortest, longest = 600, 60 * 24 * 3600
	seconds, err := strconv.Atoi(cmp.Or(r.URL.Query().Get("span_s"), "3600"))
	if err != nil || seconds < shortest || seconds > longest {
		return nil, store.Errorf(store.KindInvalid, "read history", "span_s must be from %d (ten minutes) to %d (60 days)", shortest, longest)
	}
	if h.metrics == nil {
		return nil, &store.Error{Op: "read history", Kind: store.KindUnavailable, Hint: "the node is still starting; see `cairn status`"}
	}
	return sources.History(r.Context(), h.metrics, h.users, clustertime.Now(), time.Duration(seconds)*time.Second)
}

func (h activityHandler) trace(r *http.Request) (any, error) {
	q := r.URL.Query()
	trace := h.inspector.Trace(r.Context(), client.TraceQuery{Match: q.Get("match"), ErrorsOnly: q.Get("errors") == "true"})
	trace.Requests = h.names.Trace(recordingOf(r).caller, trace.Requests)
	return trace, nil
}

func (h activityHandler) load(r *http.Request) (any, error) {
	return h.inspector.Load(r.Context()), nil
}

func (h activityHandler) diagnostics(r *http.Request) (any, error) {
	return h.inspector.Diagnostics(r.Context(), r.PathValue("name"))
}
