package batch

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/internal/s3client"
)

const (
	// lease is how long a job waits for a worker that has died, or has met trouble.
	lease = 30 * time.Second
	// heartbeat is how often a worker looks for work, renews its lease, and sees a cancellation.
	heartbeat = 2 * time.Second
	// turnTime is after how long a worker puts a job down and chooses again.
	turnTime = 30 * time.Second
)

// errClaimed ends a turn: the job is another worker's.
var errClaimed = errors.New("another gateway has taken the job")

// As returns a client that acts as a job's role, or as its creator's root. Errors:
// [store.KindNotFound] if that is gone, [store.KindDenied] if the role does not trust jobs.
type As func(ctx context.Context, j *Job) (s3client.Client, error)

// Worker runs jobs, one at a time.
type Worker struct {
	Jobs Jobs

	tasks  *prometheus.CounterVec
	as     As
	log    *slog.Logger
	nudged chan struct{}
}

// NewTaskCounter returns the metric of a worker.
func NewTaskCounter() *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "cairn_s3_batch_tasks_total", Help: "Tasks of batch jobs that this gateway has run, by operation and result.",
	}, []string{"operation", "result"})
}

// NewWorker returns a worker that does nothing yet.
func NewWorker(jobs Jobs, as As, log *slog.Logger, tasks *prometheus.CounterVec) *Worker {
	return &Worker{Jobs: jobs, tasks: tasks, as: as, log: log, nudged: make(chan struct{}, 1)}
}

// Nudge has the worker look for work now, without waiting for it.
func (w *Worker) Nudge() {
	select {
	case w.nudged <- struct{}{}:
	default:
	}
}

// Run works until ctx ends.
func (w *Worker) Run(ctx context.Context) {
	look, expire := time.NewTicker(heartbeat), time.NewTicker(time.Hour)
	defer look.Stop()
	defer expire.Stop()
	for {
		var err error
		select {
		case <-ctx.Done():
			return
		case <-look.C:
			err = w.Work(ctx)
		case <-w.nudged:
			err = w.Work(ctx)
		case <-expire.C:
			err = w.Jobs.Expire(ctx)
		}
		if err != nil && ctx.Err() == nil {
			w.log.Warn("batch jobs are delayed by an error and will be retried", "err", err)
		}
	}
}

// Work runs jobs until there is none that it may take, or one cannot go on for now.
func (w *Worker) Work(ctx context.Context) error {
	for {
		j, err := w.choose(ctx)
		if j == nil || err != nil {
			return err
		}
		if err := w.takeTurn(ctx, j); err != nil && !errors.Is(err, errClaimed) {
			return err
		}
	}
}

// choose returns the job to work on, nil if there is none. Jobs that begin or end come first. Of
// those with tasks to run, an account's highest priority goes alone, and what has waited longest
// for a turn gets the next.
func (w *Worker) choose(ctx context.Context) (*Job, error) {
	var all []*Job
	top := map[string]int{}
	running := func(j *Job) bool { return j.Status.in(Ready, Active) }
	err := w.Jobs.each(ctx, listWork, "", func(j *Job) error {
		if all = append(all, j); running(j) {
			top[j.Creator] = max(top[j.Creator], j.Request.Priority)
		}
		return nil
	})
	all = slices.DeleteFunc(all, func(j *Job) bool {
		return j.Lease.After(w.Jobs.Now()) || running(j) && j.Request.Priority < top[j.Creator]
	})
	if err != nil || len(all) == 0 {
		return nil, err
	}
	if i := slices.IndexFunc(all, func(j *Job) bool { return !running(j) }); i >= 0 {
		return all[i], nil
	}
	return slices.MinFunc(all, func(a, b *Job) int { return cmp.Or(a.Claimed.Compare(b.Claimed), a.Created.Compare(b.Created)) }), nil
}

// takeTurn claims a job and moves it on by one status, or by some slices. After an error the
// lease is left to run out.
func (w *Worker) takeTurn(ctx context.Context, seen *Job) (err error) {
	t := &turn{Worker: w, creator: seen.Creator, id: seen.ID, claim: seen.Claim + 1, resumed: !seen.Lease.IsZero()}
	j, err := w.Jobs.update(ctx, t.creator, t.id, func(j *Job) error {
		if j.Claim != seen.Claim || j.Status != seen.Status || j.Lease.After(w.Jobs.Now()) {
			return errClaimed
		}
		j.Claim, j.Claimed, j.Lease = t.claim, w.Jobs.Now(), w.Jobs.Now().Add(lease)
		j.Status = cmp.Or(map[Status]Status{New: Preparing, Ready: Active}[j.Status], j.Status)
		return nil
	})
	if err != nil {
		return err
	}
	if err := t.leased(ctx, j); err != nil {
		return err
	}
	_, err = t.change(ctx, func(j *Job) { j.Lease = time.Time{} })
	return err
}

// leased works on a job while a goroutine keeps the lease.
func (t *turn) leased(ctx context.Context, j *Job) error {
	var keeper sync.WaitGroup
	defer keeper.Wait()
	ctx, end := context.WithCancelCause(ctx)
	defer end(nil)
	t.wanted, t.unwant = context.WithCancel(ctx)
	keeper.Go(func() { end(t.keep(ctx, j.Status)) })
	return cmp.Or(t.work(ctx, j), context.Cause(ctx))
}

// keep renews the lease, and looks whether the job is still wanted in the status it had.
func (t *turn) keep(ctx context.Context, had Status) error {
	tick := time.NewTicker(heartbeat)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-tick.C:
		}
		j, err := t.change(ctx, func(j *Job) { j.Lease = t.Jobs.Now().Add(lease) })
		if errors.Is(err, errClaimed) {
			return err
		}
		// Other errors may pass before the lease does. If not, the next change is refused.
		if err == nil && j.Status != had {
			t.unwant()
		}
	}
}
