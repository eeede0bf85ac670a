package schedule

import (
	"cmp"
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// Lease is a claim that a job has just written to the row with its cursor.
type Lease struct {
	Length time.Duration
	Every  time.Duration // between renewals
	// Renew extends the lease by Length. It returns [store.KindConflict] if another worker has it.
	Renew func(context.Context) error
}

// Hold calls work and renews the lease meanwhile. If the lease is lost or expires, Hold cancels work
// and returns the error of the renewal.
func (l Lease) Hold(ctx context.Context, work func(context.Context) error) error {
	working, cancel := context.WithCancel(ctx)
	lost := make(chan error, 1)
	go func() {
		defer cancel()
		lost <- l.keep(ctx, working)
	}()
	err := work(working)
	cancel()
	return cmp.Or(<-lost, err)
}

// keep renews until working ends. That does not interrupt a renewal, whose outcome would be unknown.
func (l Lease) keep(ctx, working context.Context) error {
	expires := time.Now().Add(l.Length)
	for retry.Sleep(working, min(l.Every, time.Until(expires))) == nil {
		began := time.Now()
		bounded, cancel := context.WithDeadline(ctx, expires)
		err := l.Renew(bounded)
		cancel()
		switch {
		case err == nil:
			expires = began.Add(l.Length)
		case store.Is(err, store.KindConflict), !time.Now().Before(expires):
			return err
		}
	}
	return nil
}
