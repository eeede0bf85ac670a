package batch

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/s3client"
)

const (
	sliceTasks = 1000
	// tasksAtOnce is how many tasks run at a time.
	tasksAtOnce = 8
	// tries is how often a task is sent that fails with an internal error.
	tries = 3
)

// result is what became of a task.
type result struct {
	task
	ran bool
	err error
}

// runTasks returns the results of those tasks that ran: all, unless the job is cancelled.
func (t *turn) runTasks(ctx context.Context, op *Operation, tasks []task) []result {
	name, a := op.action()
	results := parallel.Map(tasksAtOnce, tasks, func(k task) result {
		r := t.runTask(ctx, a, k)
		if r.ran {
			t.tasks.WithLabelValues(name, r.status()).Inc()
		}
		return r
	})
	return slices.DeleteFunc(results, func(r result) bool { return !r.ran })
}

// runTask waits as long as the cluster says that it is busy: that is no fault of the object.
func (t *turn) runTask(ctx context.Context, a action, k task) result {
	backoff := retry.Exponential(100*time.Millisecond, 6400*time.Millisecond)
	for try := 1; t.wanted.Err() == nil; try++ {
		_, err := t.client.Do(ctx, a.request(k), nil)
		status := s3client.Status(err)
		if !s3client.Temporary(err) || try >= tries && status != http.StatusServiceUnavailable && status != http.StatusInsufficientStorage {
			t.retries.Done()
			return result{k, true, err}
		}
		t.retries.Note(err)
		backoff.Wait(t.wanted)
	}
	return result{}
}

const succeeded, failed = "succeeded", "failed"

func (r *result) status() string {
	if r.err != nil {
		return failed
	}
	return succeeded
}
