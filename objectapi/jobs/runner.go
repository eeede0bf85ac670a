package jobs

import (
	"context"
	"log/slog"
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
	// farOff is later than a job is usually due. Such a date may be from before a rewind of
	// group time, so a runner runs the job once to have it chosen anew.
	farOff = 25 * time.Hour

	dueReason = "its due time"
	// ranHere is the memo of a job that has had a turn in this process.
	ranHere = "ran here"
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
}

// Start returns a runner without jobs. Close it.
func Start(cfg Config) *Runner {
	return &Runner{Scheduler: schedule.Start(cfg.Jobs, cfg.Now, cfg.Logger), Config: cfg}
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
	now := r.Now()
	switch holder := schedule.Token(row.Holder); {
	case holder.SameScheduler(run.Token): // an earlier run here could not release the turn
		_, err = r.Rows.Move(ctx, b.NS(), &machine.Move{Job: j.Name, Step: machine.Release, Holder: row.Holder})
	case holder != 0 && row.HeldAt(store.TimeOf(now)):
		err = schedule.ErrFenced
	}
	if err != nil {
		return schedule.Idle, err
	}
	step := machine.Take
	if wait := row.Due.Std().Sub(now); row.Holder == 0 && row.Gen >= b.Gen && wait > 0 {
		early := wait > farOff && run.Memo != ranHere
		if !early && j.Pending != nil {
			early, err = j.Pending(ctx, b.NS(), row.Due)
		}
		if err != nil || !early {
			return schedule.After(wait, dueReason), err
		}
		step = machine.TakeEarly
	}
	turn := &Turn{r: r, run: run, job: j.Name}
	return turn.hold(ctx, j, b, step)
}

// hold takes the turn with a step, runs the job, and stores when it is due again.
func (t *Turn) hold(ctx context.Context, j *Job, b *bucket.Bucket, take machine.Step) (schedule.Next, error) {
	var again time.Duration
	fence := schedule.Fence{
		Lease:      lease,
		RenewEvery: lease / 3,
		Claim:      func(ctx context.Context) error { return t.move(ctx, &machine.Move{Step: take, Gen: b.Gen, For: lease}) },
		Renew:      func(ctx context.Context) error { return t.Save(ctx, nil) },
		Release: func(ctx context.Context, failure error) error {
			if failure != nil || again == Idle { // whatever wakes the job runs it
				return t.move(ctx, &machine.Move{Step: machine.Release})
			}
			return t.move(ctx, &machine.Move{Step: machine.Release, For: again})
		},
	}
	err := fence.Hold(ctx, func(ctx context.Context) (err error) {
		t.run.Memo = ranHere
		again, err = j.Run(ctx, b, t)
		return err
	})
	if again == Idle {
		return schedule.Idle, err
	}
	return schedule.After(again, dueReason), err
}
