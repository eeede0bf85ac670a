package admin

import (
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/lifecycle"
	"github.com/cairn-storage/cairn/store"
)

// LifecyclePreview asks for a page of a dry run.
type LifecyclePreview struct {
	At   time.Time        `json:"at,omitzero"` // zero: now
	From lifecycle.Cursor `json:"from"`
}

// ServeLifecycle lets the API tell of the lifecycle of buckets.
func (s *Server) ServeLifecycle(w *lifecycle.Worker) { s.lifecycle.Store(w) }

// ofLifecycle makes a handler of what needs the worker and the bucket that the path names.
func (s *Server) ofLifecycle(f func(r *http.Request, w *lifecycle.Worker, bucket string) (any, error)) http.HandlerFunc {
	return answer(func(r *http.Request) (any, error) {
		if w := s.lifecycle.Load(); w != nil {
			return f(r, w, r.PathValue("bucket"))
		}
		return nil, &store.Error{Op: "find buckets", Kind: store.KindUnavailable, Hint: "this node is not ready or does not serve S3; try another node"}
	})
}

func lifecycleStatus(r *http.Request, w *lifecycle.Worker, bucket string) (any, error) {
	return w.Status(r.Context(), bucket)
}

func runLifecycle(r *http.Request, w *lifecycle.Worker, bucket string) (any, error) {
	asked, err := w.Ask(r.Context(), bucket)
	return client.LifecycleRun{Sequence: asked}, err
}

func previewLifecycle(r *http.Request, w *lifecycle.Worker, bucket string) (any, error) {
	var q LifecyclePreview
	if err := readBody(r, &q); err != nil {
		return nil, err
	}
	return w.Preview(r.Context(), bucket, q.At, q.From)
}
