package admin

import (
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/lifecycle"
)

// lifecycleHandler shows and runs the lifecycle rules of buckets.
type lifecycleHandler struct{ worker *lifecycle.Worker }

// LifecyclePreview asks for a page of a dry run.
type LifecyclePreview struct {
	At   time.Time        `json:"at,omitzero"` // zero: now
	From lifecycle.Cursor `json:"from"`
}

func (h lifecycleHandler) lifecycleStatus(r *http.Request) (any, error) {
	return h.worker.Status(r.Context(), r.PathValue("bucket"))
}

func (h lifecycleHandler) runLifecycle(r *http.Request) (any, error) {
	asked, err := h.worker.Ask(r.Context(), r.PathValue("bucket"))
	return client.LifecycleRun{Sequence: asked}, err
}

func (h lifecycleHandler) previewLifecycle(r *http.Request, q LifecyclePreview) (any, error) {
	return h.worker.Preview(r.Context(), r.PathValue("bucket"), q.At, q.From)
}
