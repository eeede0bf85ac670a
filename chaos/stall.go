package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
)

// explainEvery is how often a long wait for the cluster says what is missing.
const explainEvery = time.Minute

// fail records a failure, with the stacks of the nodes if it is the first.
func (r *run) fail(err error) {
	if err != nil {
		r.say("failed: %v", err)
		r.cluster.SaveStacks()
	}
	r.report.fail(err)
}

// progressed tells [untilStalled] that the run goes on.
func (r *run) progressed() {
	select {
	case r.progress <- struct{}{}:
	default:
	}
}

var errStalled = errors.New("the run is stalled")

// untilStalled calls work and waits for it, unless nothing arrives on progress for as long as limit.
func untilStalled(limit time.Duration, progress <-chan struct{}, work func() error) error {
	done := make(chan error, 1)
	go func() { done <- work() }()
	for {
		select {
		case err := <-done:
			return err
		case <-progress:
		case <-time.After(limit):
			return fmt.Errorf("%w: no step has ended for %v", errStalled, limit)
		}
	}
}

// exerciseBounded is [run.exercise] with a bound on the waits that no context ends, such as those
// for a system call. After errStalled that goroutine still runs and owns r.
func (r *run) exerciseBounded(ctx context.Context) error {
	// A fault, the healing and the check after it each have their own timeout, which comes first.
	limit := 3*(r.Hold+r.Patience) + 2*time.Minute
	err := untilStalled(limit, r.progress, func() error { return r.exercise(ctx) })
	if !errors.Is(err, errStalled) {
		return err
	}
	own := make([]byte, 16<<20)
	own = own[:runtime.Stack(own, true)]
	saved := os.WriteFile(filepath.Join(r.Dir, "chaos.stacks"), own, 0o600)
	r.cluster.SaveStacks()
	return errors.Join(fmt.Errorf("%w; logs and goroutine stacks are in %s", err, r.Dir), saved)
}

// explainWait says now and then why the cluster is not clean, until ctx ends.
func (r *run) explainWait(ctx context.Context) {
	for retry.Sleep(ctx, explainEvery) == nil {
		s, err := r.cluster.Nodes()[0].Status(ctx)
		if err == nil {
			r.say("still waiting: %s", cmp.Or(s.Dirt(), s.Unsettled(), "the cluster has only just become clean"))
		} else if ctx.Err() == nil {
			r.say("still waiting: %v", err)
		}
	}
}
