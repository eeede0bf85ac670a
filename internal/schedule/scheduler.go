package schedule

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	// clockEvery is how often the scheduler looks for a step of the clock.
	clockEvery = time.Minute
	// clockStep is the smallest step after which all due times are computed again.
	clockStep = 10 * time.Second
)

// Scheduler runs jobs. Its methods may be called concurrently.
type Scheduler struct {
	jobs    store.Jobs
	now     func() time.Time
	log     *slog.Logger
	tokens  *tokens
	started time.Time
	life    context.Context
	stop    context.CancelFunc
	running sync.WaitGroup

	mu     sync.Mutex
	queues []*queue
}

// Start returns a scheduler without jobs. now is the clock by which they compute due times.
func Start(jobs store.Jobs, now func() time.Time, log *slog.Logger) *Scheduler {
	s := &Scheduler{jobs: jobs, now: now, log: log, tokens: newTokens(), started: time.Now()}
	s.life, s.stop = context.WithCancel(context.Background())
	offset := s.clockOffset()
	s.running.Go(func() { s.watchClock(offset) })
	return s
}

// Add starts jobs, unless the scheduler is closed.
func (s *Scheduler) Add(jobs ...Job) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.life.Err() != nil {
		return
	}
	for _, j := range jobs {
		q := &queue{s: s, job: j, long: map[*task]bool{}, stuck: map[*task]bool{}, tasks: map[uint64]*task{}}
		q.remove = s.jobs.AddWorker(j.JobSpec, q)
		s.queues = append(s.queues, q)
	}
}

// NewToken returns the token for a run that a user starts.
func (s *Scheduler) NewToken() Token { return s.tokens.next() }

// Serve adds jobs, and closes the scheduler when ctx ends.
func (s *Scheduler) Serve(ctx context.Context, jobs ...Job) {
	s.Add(jobs...)
	<-ctx.Done()
	s.Close()
}

// Close cancels all runs and waits for them. It may be called again.
func (s *Scheduler) Close() {
	s.mu.Lock()
	s.stop()
	for _, q := range s.queues {
		q.remove()
	}
	s.queues = nil
	s.mu.Unlock()
	s.running.Wait()
}

// watchClock runs the jobs that have a due time after a step of the clock, which timers do not follow.
func (s *Scheduler) watchClock(last time.Duration) {
	for retry.Sleep(s.life, clockEvery) == nil {
		offset := s.clockOffset()
		if (offset - last).Abs() < clockStep {
			continue
		}
		last = offset
		s.mu.Lock()
		for _, q := range s.queues {
			q.wakeWaiting()
		}
		s.mu.Unlock()
	}
}

// clockOffset is the difference between the jobs' clock and the monotonic one.
func (s *Scheduler) clockOffset() time.Duration {
	return s.now().Round(0).Sub(s.started) - time.Since(s.started)
}
