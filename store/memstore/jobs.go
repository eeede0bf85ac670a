package memstore

import (
	"context"

	"github.com/cairn-storage/cairn/store"
)

// ownsAll is the [assign.Owns] of a store that has one process. Every worker gets every resource, so
// a test with several workers meets the overlap that the engine has only around a failover.
func ownsAll(*store.JobSpec, store.Name, store.NS) bool { return true }

// AddWorker implements [store.Jobs].
func (s *Store) AddWorker(job store.JobSpec, w store.Worker) (remove func()) {
	r := &s.names
	r.mu.Lock()
	defer r.mu.Unlock()
	r.workers.Add(job, w)
	r.workers.Rescan(r.eachLocked, ownsAll)
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.workers.Remove(w)
	}
}

// ListJobs implements [store.Jobs].
func (s *Store) ListJobs(ctx context.Context) (store.JobList, error) {
	s.names.mu.Lock()
	defer s.names.mu.Unlock()
	return s.names.workers.List(), ctx.Err()
}

// Retries implements [store.Jobs].
func (s *Store) Retries() store.Retries { return s.Tracker }

func (r *registry) eachLocked(kind store.NameKind, visit func(store.Name)) {
	for _, n := range r.byKind[kind] {
		visit(n)
	}
}

func (r *registry) putLocked(n store.Name) {
	r.byKind[n.Kind][n.Name] = n
	r.workers.EntryChanged(n.Kind, n.Name, n, ownsAll)
}

func (r *registry) deleteLocked(kind store.NameKind, name string) {
	ns := r.byKind[kind][name].NS()
	delete(r.byKind[kind], name)
	r.workers.EntryChanged(kind, name, store.Name{}, ownsAll)
	r.workers.RowsChanged(ns, store.AllCols)
}

func (r *registry) rowsChanged(ns store.NS, cols store.Cols) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.workers.RowsChanged(ns, cols)
}
