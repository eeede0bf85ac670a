package jobs

import (
	"cmp"
	"context"
	"log/slog"
	"math/rand/v2"
	"time"

	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Job is a kind of work.
type Job struct {
	// Name tells its turn from others. It is stored.
	Name string
	// Wants reports whether a bucket has such work. It must be quick.
	Wants func(*bucket.Bucket) bool
	// Run does the work until it is done or ctx ends, and returns when it is due again, or [Idle].
	// After an error it is repeated soon, and then ever more rarely.
	Run func(ctx context.Context, b *bucket.Bucket, t *Turn) (again time.Duration, err error)
	// AtOnce is for how many buckets a gateway runs it at a time; 0: any number.
	AtOnce int
	// Watches has the columns in which commands leave work for the job. Pending reports whether there
	// is such work that cannot wait for the due time. Both or neither must be set.
	Watches store.Cols
	Pending func(ctx context.Context, ns store.NS, due store.Time) (bool, error)
}

// Idle is the result of a run after which only a change creates new work.
const Idle = time.Duration(1<<63 - 1)

const (
	// lease is how long a turn lasts; it is renewed after a third of that.
	lease = 30 * time.Second
	// contendEvery is how often a turn is read at first while another node has it.
	contendEvery = time.Second
	// releaseTime is what giving up a turn may take; else it runs out.
	releaseTime = 2 * time.Second
	// farOff is later than a job is usually due. Such a date may be from before a rewind of
	// group time, so a runner runs the job once to have it chosen anew.
	farOff = 25 * time.Hour

	dueReason = "its due time"
)

// Config is what a runner needs.
type Config struct {
	Jobs    store.Jobs
	Buckets *bucket.Registry
	Rows    *machine.Client
	Now     func() time.Time
	Logger  *slog.Logger
}

// Runner is a scheduler of the jobs of buckets.
type Runner struct {
	*schedule.Scheduler
	Config
	id uint64 // as the holder of turns
}

// Start returns a runner without jobs. Close it.
func Start(cfg Config) *Runner {
	return &Runner{Scheduler: schedule.Start(cfg.Jobs, cfg.Now, cfg.Logger), Config: cfg, id: rand.Uint64() | 1}
}

// Add adds a job.
func (r *Runner) Add(j Job) {
	r.Scheduler.Add(schedule.Job{
		JobSpec: store.JobSpec{Name: "bucket-" + j.Name, Of: store.NameBucket, Watches: j.Watches},
		AtOnce:  j.AtOnce,
		Restart: true,
		Wants: func(n store.Name) bool {
			b, err := bucket.Open(n)
			return err != nil || j.Wants(b) // the run reports the error
		},
		Run: func(ctx context.Context, run *schedule.Run) (schedule.Next, error) {
			next, err := r.attempt(ctx, &j, run)
			if store.ReasonOf(err) == machine.ReasonBucket {
				return schedule.After(lease, "the deletion of the bucket"), nil
			}
			return next, err
		},
	})
}

// memo is what the attempts at one job of a bucket remember.
type memo struct {
	ran       bool // the job has had a turn here
	contended int  // the attempts in a row that found the turn taken
}

// attempt runs the job if it is due and no other node has its turn.
func (r *Runner) attempt(ctx context.Context, j *Job, run *schedule.Run) (schedule.Next, error) {
	b, err := r.Buckets.Of(run.Resource)
	if err != nil || !j.Wants(b) {
		return schedule.Idle, err
	}
	row, err := r.Rows.Turn(ctx, b.NS(), j.Name)
	if err != nil {
		return schedule.Idle, err
	}
	if run.Memo == nil {
		run.Memo = &memo{}
	}
	m := run.Memo.(*memo)
	now := r.Now()
	if row.Holder != 0 && row.Holder != r.id && row.HeldAt(store.TimeOf(now)) {
		m.contended++
		pause := contendEvery * time.Duration(1+m.contended/4)
		return schedule.Leased(min(pause, row.Until.Std().Sub(now))), nil
	}
	m.contended = 0
	step := machine.Take
	if wait := row.Due.Std().Sub(now); row.Holder == 0 && row.Gen >= b.Gen && wait > 0 {
		early := wait > farOff && !m.ran
		if !early && j.Pending != nil {
			early, err = j.Pending(ctx, b.NS(), row.Due)
		}
		if err != nil || !early {
			return schedule.After(wait, dueReason), err
		}
		step = machine.TakeEarly
	}
	turn := &Turn{r: r, run: run, job: j.Name}
	err = turn.move(ctx, &machine.Move{Step: step, Gen: b.Gen, For: lease})
	if store.Is(err, store.KindConflict) { // another was faster, or the clocks differ
		return schedule.Leased(contendEvery), nil
	}
	if err != nil {
		return schedule.Idle, err
	}
	m.ran = true
	return turn.hold(ctx, j, b)
}

// hold runs the job in its turn, and releases that.
func (t *Turn) hold(ctx context.Context, j *Job, b *bucket.Bucket) (schedule.Next, error) {
	var again time.Duration
	renew := func(ctx context.Context) error { return t.Save(ctx, nil) }
	err := schedule.Lease{Length: lease, Every: lease / 3, Renew: renew}.Hold(ctx, func(ctx context.Context) (err error) {
		again, err = j.Run(ctx, b, t)
		return err
	})
	next := schedule.After(again, dueReason)
	switch {
	case err != nil || ctx.Err() != nil:
		again = 0
	case again == Idle:
		again = 0 // whatever wakes the job runs it
		next = schedule.Idle
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), releaseTime)
	defer cancel()
	return next, cmp.Or(err, t.move(last, &machine.Move{Step: machine.Release, For: again}))
}
