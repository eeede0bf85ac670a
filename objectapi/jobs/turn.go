package jobs

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

// Turn is the right to run a job for a bucket. Its methods may be called concurrently.
type Turn struct {
	r   *Runner
	run *schedule.Run
	job string

	mu    sync.Mutex
	state []byte
	ahead time.Duration // of the group's clock against ours
}

// State returns what was saved last, by this run or an earlier one anywhere; empty at first.
func (t *Turn) State() []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.state
}

// Save replaces the state (at most 64 KiB; nil: it stays) durably. A turn that was lost gives
// [schedule.ErrFenced].
func (t *Turn) Save(ctx context.Context, state []byte) error {
	return t.move(ctx, &machine.Move{Step: machine.Keep, For: lease, State: state})
}

// Now returns the time of the bucket's group, by which its objects are dated: never later than
// that, and within a round trip of it.
func (t *Turn) Now() time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.r.Now().Add(t.ahead).UTC()
}

// Nudged receives when a watched column changes while the job runs.
func (t *Turn) Nudged() <-chan struct{} { return t.run.Woken }

// IsIdle is [schedule.Run.IsIdle].
func (t *Turn) IsIdle() bool { return t.run.IsIdle() }

// Track is [schedule.Run.Track].
func (t *Turn) Track(part string) retry.Task { return t.run.Track(part) }

func (t *Turn) move(ctx context.Context, m *machine.Move) error {
	r := t.r
	m.Job, m.Holder = t.job, uint64(t.run.Token)
	row, err := r.Rows.Move(ctx, t.run.Resource.NS(), m)
	if err != nil || m.Step == machine.Release {
		return err
	}
	if row.Holder != m.Holder {
		return schedule.ErrFenced
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ahead = row.Now.Std().Sub(r.Now())
	if m.Step != machine.Keep || m.State != nil {
		t.state = row.State
	}
	return nil
}
