package mount

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/store"
)

// keepAliveRetry is after how long a mount asks again whether the cluster knows [machine.KeepAlive].
const keepAliveRetry = 10 * time.Minute

// resting lets an idle mount of a crowded filesystem renew its session seldom. By its own clock the lease
// runs out meanwhile, so it relies on nothing until it has renewed.
type resting struct {
	stirred atomic.Bool // since the last renewal began
	asleep  atomic.Bool // the next renewal may be late
	unknown time.Time   // until when plain renewals are sent; of run
	reaping bool        // its last reap left work; of run
}

// stir has a session that rests renewed now.
func (s *session) stir() {
	if s.rest.stirred.Store(true); s.rest.asleep.CompareAndSwap(true, false) {
		s.renewSoon()
	}
}

// keepAlive renews the session.
func (s *session) keepAlive(ctx context.Context, x machine.Renew) (*machine.KeptAlive, error) {
	if !toCome(s.rest.unknown) {
		idle := !s.rest.stirred.Swap(false) && !s.fs.leases.any() && s.fs.locks.none()
		s.rest.asleep.Store(false)
		r, err := s.fs.rows.KeepAlive(ctx, &machine.KeepAlive{Renew: x, Idle: idle})
		if err == nil && r.Rest > 0 {
			if s.rest.asleep.Store(true); s.rest.stirred.Load() {
				s.stir()
			}
		}
		if store.ReasonOf(err) != version.Reason && !store.Is(err, store.KindUnknownFormat) {
			return r, err
		}
		s.rest.unknown = time.Now().Add(keepAliveRetry)
	}
	r, err := s.fs.rows.Renew(ctx, &x)
	return &machine.KeptAlive{Renewed: *r}, err
}

// renewDuring keeps the session alive while f takes long, without announcing anything. In a split filesystem
// f may wait for a range that is away, which must not cost the mount its locks in the others.
func (s *session) renewDuring(ctx context.Context, number machine.SessionID, f func(context.Context, machine.SessionID) error) error {
	waiting, stop := context.WithCancel(ctx)
	ended := make(chan struct{})
	timer := time.AfterFunc(s.fs.cfg.Lease/6, func() {
		defer close(ended)
		for err := error(nil); err == nil; err = retry.Sleep(waiting, s.fs.cfg.Lease/3) {
			began := time.Now()
			if r, err := s.fs.rows.Renew(waiting, &machine.Renew{Session: number}); err == nil {
				s.note(number, number, began, r.Now)
			}
		}
	})
	err := f(ctx, number)
	if stop(); !timer.Stop() {
		<-ended
	}
	return err
}

func (l *locks) none() bool {
	l.Lock()
	defer l.Unlock()
	return len(l.held) == 0 && l.waiting == 0
}
