package schedule

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// The wait after a failure doubles from minBackoff to maxBackoff, or to the job's delay if that is longer.
const (
	minBackoff = time.Second
	maxBackoff = time.Minute
)

// stuckAfter is after how many failures in a row another process is asked to try too.
const stuckAfter = 3

// healthyRun is longer than any timeout. A run that lasts so long has got past earlier failures.
const healthyRun = 10 * time.Minute

// See [Job.AtOnce].
const (
	longRun   = time.Minute
	maxGrowth = 4
)

// queue is the [store.Worker] of one job.
type queue struct {
	s      *Scheduler
	job    Job
	remove func()

	mu      sync.Mutex // also guards the tasks
	tasks   map[uint64]*task
	ready   []*task // due, in order
	running int
	long    map[*task]bool // those that have been running for longRun
	stuck   map[*task]bool // those that have failed stuckAfter times
}

// task is the job of one resource. It is idle, waits for its timer, is ready, or runs.
type task struct {
	resource store.Name
	memo     any
	changed  bool // since the last run began
	replaced bool // the entry has changed since then
	dropped  bool // it leaves the queue when its run ends

	timer  *time.Timer
	due    time.Time // of the timer
	reason string
	ready  bool

	cancel  context.CancelFunc // of the run; nil: there is none
	woken   chan struct{}
	started time.Time

	failures int
	err      error
	// firstFailed and lastFailed are when the first and the last of those runs ended.
	firstFailed, lastFailed time.Time
}

// Assign implements [store.Worker].
func (q *queue) Assign(n store.Name) {
	wanted := q.job.wants(n)
	q.mu.Lock()
	defer q.mu.Unlock()
	t := q.tasks[n.ID]
	if t != nil && t.cancel != nil && q.job.Restart {
		t.cancel()
	}
	if !wanted {
		q.dropLocked(t)
		return
	}
	if t == nil {
		t = &task{}
		q.tasks[n.ID] = t
	}
	if t.resource.Name != n.Name {
		q.withdrawLocked(t)
	}
	t.resource = n
	t.dropped = false
	t.changed = true
	t.replaced = true
	q.wakeLocked(t)
}

// Revoke implements [store.Worker].
func (q *queue) Revoke(id uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	t := q.tasks[id]
	if t != nil && t.cancel != nil && !q.job.Finish {
		t.cancel()
	}
	q.dropLocked(t)
}

// Changed implements [store.Worker]. It does not shorten a backoff, since every write may call it.
func (q *queue) Changed(id uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	t := q.tasks[id]
	if t == nil {
		return
	}
	t.changed = true
	select {
	case t.woken <- struct{}{}:
	default:
	}
	if t.failures == 0 {
		q.wakeLocked(t)
	}
}

func (q *queue) wakeWaiting() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, t := range q.tasks {
		if t.timer != nil {
			q.wakeLocked(t)
		}
	}
}

func (q *queue) dropLocked(t *task) {
	if t == nil {
		return
	}
	t.dropped = true
	q.withdrawLocked(t)
	delete(q.stuck, t)
	t.stopTimer()
	if t.cancel == nil {
		delete(q.tasks, t.resource.ID)
	}
}

func (t *task) stopTimer() {
	if t.timer != nil {
		t.timer.Stop()
		t.timer = nil
	}
}

// wakeLocked schedules a run within the job's delay. Each resource has a fixed point in each such
// period, the same in all processes, so that frequent failovers cannot postpone it for ever. A
// process that has just started leaves half a period to its clients.
func (q *queue) wakeLocked(t *task) {
	var wait time.Duration
	if period := q.job.Delay; period > 0 {
		const spread = 0x9E3779B97F4A7C15 // 2^64 divided by the golden ratio
		wait = period - time.Duration((uint64(time.Now().UnixNano())+t.resource.ID*spread)%uint64(period))
		if time.Since(q.s.started)+wait < period/2 {
			wait += period / 2
		}
	}
	q.scheduleLocked(t, wait, "its next check")
}

// scheduleLocked has a task run after a time, unless it runs now or is due earlier.
func (q *queue) scheduleLocked(t *task, wait time.Duration, reason string) {
	due := time.Now().Add(wait)
	if t.cancel != nil || t.ready || t.timer != nil && t.due.Before(due.Add(time.Millisecond)) {
		return
	}
	t.stopTimer()
	if wait <= 0 {
		t.ready = true
		q.ready = append(q.ready, t)
		q.dispatchLocked()
		return
	}
	t.due = due
	t.reason = reason
	t.timer = time.AfterFunc(wait, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		if t.timer != nil && t.due.Equal(due) {
			t.timer = nil
			q.scheduleLocked(t, 0, "")
		}
	})
}

// dispatchLocked starts as many of the ready tasks as the job allows.
func (q *queue) dispatchLocked() {
	for len(q.ready) > 0 && q.hasRoomLocked() && q.s.life.Err() == nil {
		t := q.ready[0]
		q.ready = q.ready[1:]
		t.ready = false
		if !t.dropped {
			q.startLocked(t)
		}
	}
}

func (q *queue) hasRoomLocked() bool {
	limit := q.job.AtOnce
	if limit > 1 {
		limit = min(limit+len(q.long), maxGrowth*limit)
	}
	return limit == 0 || q.running < limit
}

// noteLong makes room for another run, unless the task's run has ended meanwhile.
func (q *queue) noteLong(t *task) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if t.cancel != nil && time.Since(t.started) >= longRun {
		q.long[t] = true
		q.withdrawLocked(t) // it has got past the error
		q.dispatchLocked()
	}
}

func (q *queue) startLocked(t *task) {
	ctx, cancel := context.WithCancel(q.s.life)
	t.cancel = cancel
	t.woken = make(chan struct{}, 1)
	t.started = time.Now()
	run := &Run{Resource: t.resource, Token: q.s.NewToken(), Changed: t.changed, Woken: t.woken, IsIdle: func() bool { return q.isIdle(t) }, queue: q}
	if !t.replaced {
		run.Memo = t.memo
	}
	t.changed = false
	t.replaced = false
	q.running++
	q.s.running.Go(func() {
		defer cancel()
		timer := time.AfterFunc(longRun, func() { q.noteLong(t) })
		defer timer.Stop()
		next, err := q.job.run(ctx, run)
		if ctx.Err() != nil {
			next = Again
			err = nil
		}
		if err != nil {
			q.s.log.Warn("a background job failed and will be retried; see `cairn jobs`", "job", q.job.Name, "resource", q.job.label(run.Resource), "cause", err)
		}
		q.finish(t, run, next, err)
	})
}

// finish schedules the run that follows one.
func (q *queue) finish(t *task, run *Run, next Next, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	defer q.dispatchLocked()
	q.running--
	delete(q.long, t)
	t.cancel = nil
	t.woken = nil
	t.memo = run.Memo
	if run.Progressed || time.Since(t.started) >= healthyRun {
		q.withdrawLocked(t)
		t.failures = 0
	}
	switch {
	case t.dropped:
		q.dropLocked(t)
		return
	case err != nil:
		t.changed = t.changed || run.Changed
		t.err = err
		t.failures++
		q.reportLocked(t)
		next = After(q.backoff(t.failures), "")
	case !next.blocked:
		q.withdrawLocked(t)
		t.err = nil
		t.failures = 0
	case time.Since(t.lastFailed) >= longRun: // so has the run of another process
		q.withdrawLocked(t)
	}
	delete(q.stuck, t)
	if t.failures >= stuckAfter {
		q.stuck[t] = true
	}
	if next.timed {
		q.scheduleLocked(t, next.wait, next.reason)
	}
	if t.changed && t.failures == 0 {
		q.wakeLocked(t)
	}
}

func (q *queue) backoff(failures int) time.Duration {
	first := min(max(minBackoff, q.job.Delay), maxBackoff)
	return min(first<<min(failures-1, 16), max(maxBackoff, q.job.Delay, 2*q.job.Claim))
}

func (q *queue) isIdle(t *task) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return !t.dropped && !t.ready && t.timer == nil && t.cancel == nil
}

// Failing implements [store.Worker].
func (q *queue) Failing() (resources []store.Name) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for t := range q.stuck {
		if t.cancel == nil || time.Since(t.started) < healthyRun {
			resources = append(resources, t.resource)
		}
	}
	slices.SortFunc(resources, func(a, b store.Name) int { return cmp.Compare(a.ID, b.ID) })
	return resources
}

// Status implements [store.Worker].
func (q *queue) Status() (list []store.JobStatus) {
	now := q.s.now()
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, t := range q.tasks {
		s := store.JobStatus{Job: q.job.Name, Resource: q.job.label(t.resource), State: store.JobWaiting, Failures: t.failures}
		switch {
		case t.cancel != nil:
			s.State = store.JobRunning
			s.Started = store.TimeOf(now.Add(-time.Since(t.started)))
		case t.ready:
			s.Reason = "other runs of this job to end"
		case t.timer != nil && (t.reason != "" || t.err != nil):
			s.Reason = t.reason
			s.Due = store.TimeOf(now.Add(time.Until(t.due)))
		default:
			continue
		}
		// A retry that keeps running has got past the error.
		if t.err != nil && (t.cancel == nil || time.Since(t.started) < maxBackoff) {
			s.State = store.JobFailing
			s.Reason = fmt.Sprintf("%.500s", t.err)
		}
		list = append(list, s)
	}
	return list
}
