package mount

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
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

func (l *locks) none() bool {
	l.Lock()
	defer l.Unlock()
	return len(l.held) == 0 && l.waiting == 0
}
