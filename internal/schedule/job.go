package schedule

import (
	"context"
	"errors"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// Job is a kind of background work.
type Job struct {
	store.JobSpec

	// Wants selects the resources that have such work; nil: all. It must not block.
	Wants func(store.Name) bool
	// Run does the work that is due, and returns when to run again.
	Run func(context.Context, *Run) (Next, error)
	// Delay is how long a change may wait, and so how often changes start a run at most. It also
	// spreads the first runs after an assignment. It does not apply to due times.
	Delay time.Duration
	// Claim is how long a failed run keeps other processes from the work. The backoff grows to twice that.
	Claim time.Duration
	// AtOnce is the number of runs that a process has at a time; 0: any number. A limit above 1 grows
	// with each run that lasts over a minute, up to four times, so that long runs do not starve the others.
	AtOnce int
	// Restart cancels a run when the resource's entry changes, so that it never uses old settings.
	Restart bool
	// Finish lets a run end by itself when its resource is revoked. It must hold a [Fence].
	Finish bool
	// Label names a resource for people; nil: by the name of its entry.
	Label func(store.Name) string
}

func (j *Job) wants(n store.Name) bool { return j.Wants == nil || j.Wants(n) }

func (j *Job) label(n store.Name) string {
	if j.Label == nil {
		return n.Name
	}
	return j.Label(n)
}

// run calls Run, and turns [ErrFenced] into a wait.
func (j *Job) run(ctx context.Context, run *Run) (Next, error) {
	next, err := j.Run(ctx, run)
	if errors.Is(err, ErrFenced) {
		return Leased(fencedWait), nil
	}
	return next, err
}

// Periodic returns a job of the cluster that calls f about once in each period.
func Periodic(name string, period time.Duration, f func(context.Context) error) Job {
	return Job{
		JobSpec: store.JobSpec{Name: name},
		Delay:   period,
		Run: func(ctx context.Context, _ *Run) (Next, error) {
			return After(period, "the next round"), f(ctx)
		},
	}
}

// Run is one run of a job for one resource.
type Run struct {
	// Resource is the entry of the registry. Its attributes must not be changed.
	Resource store.Name
	// Token is unique to the run; see [Fence].
	Token Token
	// Changed is false if only a due time has started the run.
	Changed bool
	// Woken receives when the resource's rows change during the run. Another run follows in any case.
	Woken <-chan struct{}
	// Memo is passed on to the next run. It is lost when the resource's entry changes or is revoked.
	Memo any
	// Progressed may be set by a run that fails after useful work. The backoff then starts over.
	Progressed bool
	// IsIdle reports, at any later time, whether this process still has the job and no run is pending.
	IsIdle func() bool

	queue *queue // nil in [RunAll]
}

// Next says when a job runs again, unless a change comes first.
type Next struct {
	timed   bool
	blocked bool
	wait    time.Duration
	reason  string
}

// Idle means that only a change can create new work.
var Idle = Next{}

// Again means that there is more work now. Other resources run first.
var Again = Next{timed: true}

// After means that work is due after a time. reason completes "waiting for". A job that waits
// without a reason is not listed.
func After(wait time.Duration, reason string) Next {
	return Next{timed: true, wait: wait, reason: reason}
}

// Leased means that the run could not begin because another worker's lease had not ended. It counts as
// neither a success nor a failure.
func Leased(wait time.Duration) Next {
	return Next{timed: true, blocked: true, wait: wait, reason: "the lease of another worker to end"}
}

// Or returns the earlier of two.
func (n Next) Or(other Next) Next {
	if !n.timed || other.timed && other.wait < n.wait {
		return other
	}
	return n
}

// RunAll runs jobs once for all their resources, in order and without a scheduler. It continues after
// errors and returns them all, with the earliest of the next runs.
func RunAll(ctx context.Context, names store.Names, jobs ...Job) (first Next, failed error) {
	tokens := newTokens()
	for _, j := range jobs {
		all, err := resources(ctx, names, j.Of)
		failed = errors.Join(failed, err)
		for _, n := range all {
			if !j.wants(n) {
				continue
			}
			next, err := j.run(ctx, &Run{Resource: n, Token: tokens.next(), Changed: true, IsIdle: func() bool { return false }})
			first = first.Or(next)
			failed = errors.Join(failed, err)
		}
	}
	return first, failed
}

func resources(ctx context.Context, names store.Names, kind store.NameKind) (all []store.Name, _ error) {
	if kind == 0 {
		return []store.Name{{}}, nil
	}
	const pageSize = 1000
	for after := ""; ; after = all[len(all)-1].Name {
		page, err := names.ListNames(ctx, kind, "", after, pageSize)
		all = append(all, page...)
		if err != nil || len(page) < pageSize {
			return all, err
		}
	}
}
