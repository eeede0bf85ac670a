package batch

import (
	"cmp"
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

const (
	// lease is how long a job waits for a worker that has died, or has met trouble.
	lease = 30 * time.Second
	// heartbeat is how often a worker renews its lease and sees a cancellation.
	heartbeat = 2 * time.Second
	// turnTime is after how long a worker puts a job down and chooses again.
	turnTime = 30 * time.Second
)

// As returns a client that acts as a job's role. Errors:
// [store.KindNotFound] if that is gone, [store.KindDenied] if the role does not trust jobs.
type As func(ctx context.Context, j *Job) (s3client.Client, error)

// Worker runs the tasks of one job at a time.
type Worker struct {
	Jobs Jobs

	tasks *prometheus.CounterVec
	as    As

	// Owned by the run of TaskJob.
	top    map[string]int // the highest priority among each creator's running jobs
	ranked time.Time      // when top was read
}

// NewTaskCounter returns the metric of a worker.
func NewTaskCounter() *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "cairn_s3_batch_tasks_total", Help: "Tasks of batch jobs that this gateway has run, by operation and result.",
	}, []string{"operation", "result"})
}

// NewWorker returns a worker that does nothing yet.
func NewWorker(jobs Jobs, as As, tasks *prometheus.CounterVec) *Worker {
	return &Worker{Jobs: jobs, tasks: tasks, as: as}
}

// TaskJob returns the background job that runs tasks. A change of leader does not interrupt a turn,
// since the successor would repeat the tasks of its slice.
func (w *Worker) TaskJob() schedule.Job {
	return schedule.Job{JobSpec: store.JobSpec{Name: "batch-tasks", Of: store.NameBatchJob}, Wants: hasTasks, AtOnce: 1, Finish: true, Run: w.step}
}

// ControlJob returns the background job that prepares, ends and expires jobs. It does not wait for tasks.
func (w *Worker) ControlJob() schedule.Job {
	wants := func(n store.Name) bool { return !hasTasks(n) }
	return schedule.Job{JobSpec: store.JobSpec{Name: "batch-control", Of: store.NameBatchJob}, Wants: wants, AtOnce: 1, Finish: true, Run: w.step}
}

func hasTasks(n store.Name) bool {
	j, err := decode(n)
	return err == nil && j.running()
}

func (j *Job) running() bool { return j.Status.in(Ready, Active) }

// step gives a job a turn if it may have one.
func (w *Worker) step(ctx context.Context, run *schedule.Run) (schedule.Next, error) {
	j, err := decode(run.Resource)
	if err != nil {
		return schedule.Idle, err
	}
	if run.Resource.Owner == listRest {
		return w.Jobs.expire(ctx, j)
	}
	if j.Lease.After(w.Jobs.Now()) {
		return schedule.Idle, schedule.ErrFenced
	}
	if j.running() {
		outranked, err := w.outranked(ctx, j)
		if err != nil || outranked {
			return schedule.After(heartbeat, "a batch job of higher priority"), err
		}
		w.top = nil // the turn may end the job
	}
	return schedule.Again, w.takeTurn(ctx, j, run)
}

// outranked reports whether the creator has a running job of higher priority. The jobs that wait
// share one listing for a heartbeat.
func (w *Worker) outranked(ctx context.Context, j *Job) (bool, error) {
	if time.Since(w.ranked) < heartbeat && j.Request.Priority < w.top[j.Creator] {
		return true, nil
	}
	w.top = map[string]int{}
	w.ranked = time.Now()
	err := w.Jobs.each(ctx, listWork, "", func(other *Job) error {
		if other.running() {
			w.top[other.Creator] = max(w.top[other.Creator], other.Request.Priority)
		}
		return nil
	})
	return j.Request.Priority < w.top[j.Creator], err
}

// takeTurn claims a job and moves it on by one status, or by some slices.
func (w *Worker) takeTurn(ctx context.Context, j *Job, run *schedule.Run) error {
	t := &turn{Worker: w, creator: j.Creator, id: j.ID, token: run.Token, retries: run.Track("its tasks"), resumed: !j.Lease.IsZero()}
	defer t.retries.Done()
	// wanted must not end before the work's context, or a slice that was cut short would be counted.
	t.wanted, t.unwant = context.WithCancel(context.WithoutCancel(ctx))
	defer t.unwant()
	fence := schedule.Fence{
		Lease:      lease,
		RenewEvery: heartbeat,
		Claim: func(ctx context.Context) (err error) {
			j, err = t.claim(ctx, j)
			return err
		},
		Renew:   func(ctx context.Context) error { return t.renew(ctx, j.Status) },
		Release: t.release,
	}
	return fence.Hold(ctx, func(ctx context.Context) error {
		defer context.AfterFunc(ctx, t.unwant)()
		return cmp.Or(t.work(ctx, j), ctx.Err())
	})
}

// claim stores the turn's token, unless the job has moved on since it was seen.
func (t *turn) claim(ctx context.Context, seen *Job) (*Job, error) {
	return t.Jobs.update(ctx, t.creator, t.id, func(j *Job) error {
		if j.Claim != seen.Claim || j.Status != seen.Status || j.Lease.After(t.Jobs.Now()) {
			return schedule.ErrFenced
		}
		j.Claim, j.Lease = t.token, t.Jobs.Now().Add(lease)
		j.Status = cmp.Or(map[Status]Status{New: Preparing, Ready: Active}[j.Status], j.Status)
		return nil
	})
}

// renew also looks whether the job is still wanted in the status that it had.
func (t *turn) renew(ctx context.Context, had Status) error {
	j, err := t.change(ctx, func(j *Job) { j.Lease = t.Jobs.Now().Add(lease) })
	if err == nil && j.Status != had {
		t.unwant()
	}
	return err
}

// release leaves the lease of a failed turn to expire, so that the next turn knows of the failure.
func (t *turn) release(ctx context.Context, failure error) error {
	if failure != nil {
		return nil
	}
	_, err := t.change(ctx, func(j *Job) { j.Lease = time.Time{} })
	return err
}
