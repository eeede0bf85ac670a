package schedule

import (
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// nouns precede the names of resources in the status.
var nouns = map[store.NameKind]string{
	store.NameBucket: "bucket ", store.NameFilesystem: "filesystem ", store.NameVolume: "volume ", store.NameBatchJob: "batch job ",
}

func (q *queue) track(n store.Name, part string) retry.Task {
	return retry.Track(q.s.jobs.Retries(), q.job.Name, nouns[n.Kind]+q.job.label(n)+part)
}

// reportLocked reports the failure of a task's last run.
func (q *queue) reportLocked(t *task) {
	t.lastFailed = time.Now()
	if t.failures == 1 {
		t.firstFailed = t.lastFailed
		q.track(t.resource, "").Note(t.err)
		return
	}
	q.track(t.resource, "").NoteSince(t.firstFailed, t.err)
}

// withdrawLocked takes a task out of the status. If its next run fails too, it returns with the time
// of the first failure.
func (q *queue) withdrawLocked(t *task) {
	if t.err != nil {
		q.track(t.resource, "").Done()
	}
}

// Track returns the task of a loop that retries within the run, such as that of one destination.
// part tells the loops of one run apart.
func (r *Run) Track(part string) retry.Task {
	if r.queue == nil {
		return retry.Task{}
	}
	return r.queue.track(r.Resource, ", "+part)
}
