package jobs

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

// Job is a kind of work.
type Job struct {
	// Name tells its turn from others. It is stored.
	Name string
	// Wants reports whether a bucket has such work. It must be quick.
	Wants func(*bucket.Bucket) bool
	// Run does the work until it is done or ctx ends, and returns when it is due again. After an
	// error it is repeated soon, and then ever more rarely.
	Run func(ctx context.Context, b *bucket.Bucket, t *Turn) (again time.Duration, err error)
	// AtOnce is for how many buckets a gateway runs it at a time; 0: any number.
	AtOnce int
}

// Config is what a runner needs.
type Config struct {
	Buckets *bucket.Registry
	Rows    *machine.Client
	Now     func() time.Time
	Logger  *slog.Logger
}

const (
	// scanEvery is how often all buckets are looked at, at most: for work that another gateway
	// began, and will leave if it dies.
	scanEvery = 15 * time.Second
	// scanShare is how many times longer the pause is than a scan of many buckets.
	scanShare = 50
)

// Runner runs jobs. Its methods may be called concurrently.
type Runner struct {
	Config
	id      uint64 // as the holder of turns
	life    context.Context
	stop    context.CancelFunc
	running sync.WaitGroup

	mu    sync.Mutex
	kinds []*kind
	tasks map[taskKey]*task
}

// kind is a job with the places for its runs.
type kind struct {
	Job
	places chan struct{} // nil: no limit
}

type taskKey struct {
	bucket uint64
	job    string
}

// Start returns a runner without jobs. Close it.
func Start(cfg Config) *Runner {
	r := &Runner{Config: cfg, id: rand.Uint64() | 1, tasks: map[taskKey]*task{}}
	r.life, r.stop = context.WithCancel(context.Background())
	r.running.Go(r.scan)
	return r
}

// Add adds a job. Buckets that want it already are found within seconds.
func (r *Runner) Add(j Job) {
	k := &kind{Job: j}
	if j.AtOnce > 0 {
		k.places = make(chan struct{}, j.AtOnce)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.kinds = append(r.kinds, k)
}

// Close cancels all runs, gives their turns up, and returns when that is done.
func (r *Runner) Close() {
	r.mu.Lock()
	r.stop()
	r.mu.Unlock()
	r.running.Wait()
}

func (r *Runner) scan() {
	for pause := time.Second; retry.Sleep(r.life, pause) == nil; {
		began := time.Now()
		err := r.Buckets.Each(r.life, "", func(b *bucket.Bucket) error {
			r.Notice(b)
			return nil
		})
		if err != nil && r.life.Err() == nil {
			r.Logger.Warn("scanning buckets for background jobs failed and will be retried", "cause", err)
		}
		if pause = scanEvery; err == nil {
			pause = max(pause, min(scanShare*time.Since(began), lease*4))
		}
	}
}

// Notice has the jobs tended that a bucket wants. Who has changed it calls this.
func (r *Runner) Notice(b *bucket.Bucket) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, k := range r.kinds {
		if t := r.taskLocked(k, b); t != nil && b.Gen > t.gen {
			t.gen = b.Gen
			signal(t.changed)
		}
	}
}

// Nudge tells this runner that a job has something to do, without I/O or waiting. If it runs
// here, it hears of it by [Turn.Nudged]; else it starts, due or not, as soon as it runs nowhere.
func (r *Runner) Nudge(b *bucket.Bucket, job string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, k := range r.kinds {
		if k.Name != job {
			continue
		}
		if t := r.taskLocked(k, b); t != nil {
			signal(t.nudged)
		}
	}
}

// Wake makes a job due now, wherever it runs: if it does, it runs once more afterwards.
func (r *Runner) Wake(ctx context.Context, b *bucket.Bucket, job string) error {
	_, err := r.Rows.Move(ctx, b.NS(), &machine.Move{Job: job, Step: machine.Wake})
	r.Nudge(b, job)
	return err
}

// taskLocked returns the task of a job for a bucket, which it starts if need be; nil if the
// bucket does not want it. REQUIRES r.mu.
func (r *Runner) taskLocked(k *kind, b *bucket.Bucket) *task {
	key := taskKey{b.ID, k.Name}
	t := r.tasks[key]
	if t == nil && r.life.Err() == nil && k.Wants(b) {
		t = &task{r: r, kind: k, key: key, name: b.Name, gen: b.Gen, changed: make(chan struct{}, 1), nudged: make(chan struct{}, 1)}
		t.backoff = retry.Exponential(time.Second, longestPause)
		r.tasks[key] = t
		r.running.Go(t.tend)
	}
	return t
}

// retire ends a task unless the bucket has changed behind generation gen.
func (r *Runner) retire(t *task, gen uint64) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if t.gen > gen {
		return false
	}
	delete(r.tasks, t.key)
	return true
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
