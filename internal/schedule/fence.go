package schedule

import (
	"cmp"
	"context"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	// fencedWait is the time between the attempts of a job that another run holds.
	fencedWait = time.Second
	// releaseTime bounds a release. If it fails, the lease expires.
	releaseTime = 5 * time.Second
	// lastReleaseTime replaces it after a cancellation, because a node that stops waits for it.
	lastReleaseTime = 2 * time.Second
)

// Token identifies one run. It is never 0. Its low half is random and names the scheduler, and its
// high half counts that scheduler's runs.
type Token uint64

// SameScheduler reports whether one scheduler issued both tokens. If they are of the same job and
// resource, the earlier run has ended.
func (t Token) SameScheduler(other Token) bool { return uint32(t) == uint32(other) }

// Inherit returns the token in a job's row if an earlier run of the same scheduler stored it, and
// otherwise t. With it, a run continues that run's lease where no command can replace one early.
func (t Token) Inherit(stored uint64) uint64 {
	if t.SameScheduler(Token(stored)) {
		return stored
	}
	return uint64(t)
}

// tokens issues the tokens of one scheduler.
type tokens struct{ last atomic.Uint64 }

func newTokens() *tokens {
	t := &tokens{}
	t.last.Store(rand.Uint64() | 1)
	return t
}

func (t *tokens) next() Token { return Token(t.last.Add(1 << 32)) }

// ErrFenced means that another run holds the job or has moved its cursor. A run that returns it has
// neither succeeded nor failed, and is repeated after a second.
var ErrFenced = store.Errorf(store.KindConflict, "run job", "another run holds the job")

// Fence keeps the runs of a job apart, through a [Token] and the end of a lease in the row that has
// the job's cursor. The token protects the cursor: every command that moves it must require the token.
// The lease protects effects that no command can check, such as requests to another store: a run that
// cannot renew it stops before another may claim the row.
type Fence struct {
	Lease      time.Duration
	RenewEvery time.Duration

	// Claim stores the run's token with a lease. Error: [ErrFenced] during another run's lease.
	Claim func(context.Context) error
	// Renew extends the lease. Error: [ErrFenced] if the row has another token.
	Renew func(context.Context) error
	// Release ends the lease, unless the row has another token. failure is nil if the work is complete.
	Release func(ctx context.Context, failure error) error
}

// Hold claims the row, calls work, and releases the row. If the token is replaced or the lease expires
// meanwhile, Hold cancels work and returns the error of the renewal.
func (f Fence) Hold(ctx context.Context, work func(context.Context) error) error {
	expires := time.Now().Add(f.Lease)
	err := f.Claim(ctx)
	if err != nil {
		return err
	}

	working, stop := context.WithCancel(ctx)
	lost := make(chan error, 1)
	go func() {
		defer stop()
		lost <- f.keep(ctx, working, expires)
	}()
	err = work(working)
	stop()
	err = cmp.Or(<-lost, err, ctx.Err())

	limit := releaseTime
	if ctx.Err() != nil {
		limit = lastReleaseTime
	}
	releasing, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
	defer cancel()
	return cmp.Or(err, f.Release(releasing, err))
}

// keep renews until working ends. That does not interrupt a renewal, whose outcome would be unknown.
func (f Fence) keep(ctx, working context.Context, expires time.Time) error {
	for retry.Sleep(working, min(f.RenewEvery, time.Until(expires))) == nil {
		began := time.Now()
		bounded, cancel := context.WithDeadline(ctx, expires)
		err := f.Renew(bounded)
		cancel()
		switch {
		case err == nil:
			expires = began.Add(f.Lease)
		case store.Is(err, store.KindConflict), !time.Now().Before(expires):
			return err
		}
	}
	return nil
}
