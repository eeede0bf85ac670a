package local

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// nodeWait is how often a worker looks for a node while none serves.
const nodeWait = 100 * time.Millisecond

// AddWorker adds the worker to a node that serves, and to the next one when that node stops.
func (s failover) AddWorker(job store.JobSpec, w store.Worker) (remove func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		for {
			// The only errors are that no node serves, and that the worker was removed.
			_, _ = on(ctx, s.cell, true, func(ctx context.Context, st store.Relay) (none, error) {
				defer st.AddWorker(job, w)()
				<-ctx.Done()
				return none{}, ctx.Err()
			})
			if retry.Sleep(ctx, nodeWait) != nil {
				return
			}
		}
	})
	return func() {
		cancel()
		running.Wait()
	}
}

func (s failover) ListJobs(ctx context.Context) (store.JobList, error) {
	return on(ctx, s.cell, true, func(ctx context.Context, st store.Relay) (store.JobList, error) { return st.ListJobs(ctx) })
}

// Retries implements [store.Jobs].
func (s failover) Retries() store.Retries { return s }

// Failed tells a node that serves. If that node stops, the next one counts anew.
func (s failover) Failed(w store.Work, since time.Time, err error) {
	r := s.cell.serving()
	if r != nil {
		r.node.Retries().Failed(w, since, err)
	}
}

// Clear tells all nodes, since any of them may have heard of a failure.
func (s failover) Clear(w store.Work) {
	for _, m := range s.cell.members {
		r := m.run.Load()
		if r != nil {
			r.node.Retries().Clear(w)
		}
	}
}
