package mount

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
)

// resting lets an idle mount of a crowded filesystem renew its session seldom. By its own clock the lease
// runs out meanwhile, so it relies on nothing until it has renewed.
type resting struct {
	stirred atomic.Bool // since the last renewal began
	asleep  atomic.Bool // the next renewal may be late
	reaping bool        // its last reap left work; of run
}

// stir has a session that rests renewed now.
func (s *session) stir() {
	if s.rest.stirred.Store(true); s.rest.asleep.CompareAndSwap(true, false) {
		s.renewSoon()
	}
}

// keepAlive renews the session, which replaces former.
func (s *session) keepAlive(ctx context.Context, x machine.Renew, former machine.SessionID) (*machine.Protected, error) {
	idle := !s.rest.stirred.Swap(false) && !s.fs.leases.any() && s.fs.locks.none()
	s.rest.asleep.Store(false)
	var r *machine.Protected
	began := time.Now()
	err := s.renewDuring(ctx, x.Session, func(ctx context.Context, _ machine.SessionID) (err error) { // the first Protect needs other ranges
		r, err = s.fs.rows.Protect(ctx, &machine.Protect{KeepAlive: machine.KeepAlive{Renew: x, Idle: idle}, Replaces: former})
		return err
	})
	if err == nil && time.Since(began) >= s.fs.cfg.Lease/6 { // a plain renewal may have ended the rest
		r.Rest = 0
	}
	if err == nil && r.Rest > 0 {
		if s.rest.asleep.Store(true); s.rest.stirred.Load() {
			s.stir()
		}
	}
	return r, err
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
