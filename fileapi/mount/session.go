package mount

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// reapSteps is how many steps of [machine.Client.Reap] a mount takes at a time.
const reapSteps = 100

// session is what the machine knows the mount by. A session that is over is replaced by
// another, which has none of its locks.
type session struct {
	fs        *FS
	replacing chan struct{} // holds one token while a session is opened
	replaced  chan struct{} // tells run that it was, or that a rest is over
	rest      resting
	clock     clock
	waited    chan struct{} // see awaitQueued
	final     atomic.Bool   // the mount is closing, so it is not replaced any more

	mu      sync.Mutex
	number  machine.SessionID
	former  machine.SessionID // that it replaces, until the cluster has been told; see [machine.Protect]
	until   time.Time         // when the lease runs out, by our own clock
	said    store.Time        // the Now of the last reply
	renewed chan struct{}     // closed when until grows
}

func (s *session) init(fs *FS) {
	s.fs, s.replacing, s.renewed = fs, make(chan struct{}, 1), make(chan struct{})
	s.replaced = make(chan struct{}, 1)
	s.waited = make(chan struct{}, 1)
}

// begin opens a session.
func (s *session) begin(ctx context.Context) error {
	old := s.id()
	var began time.Time
	o, err := ask(ctx, func(ctx context.Context) (*machine.Opened, error) {
		began = time.Now()
		return s.fs.rows.OpenSession(ctx, &machine.OpenSession{
			Host: s.fs.cfg.Host, Lease: uint32(s.fs.cfg.Lease / time.Millisecond),
		})
	})
	if err != nil {
		return err
	}
	// What the old session had is lost before anybody sees the new one.
	s.fs.leases.forget()
	s.fs.inodes.forget(s.fs.locks.forget())
	s.fs.locks.forgetRecords()
	if old != noSession && store.EraOf(uint64(old)) != store.EraOf(uint64(o.Session)) {
		for _, n := range s.fs.inodes.list() {
			n.forgetVersion()
		}
	}
	s.note(old, o.Session, began, o.Now)
	return nil
}

// note takes down a reply to what was sent at began, unless the session was replaced
// meanwhile: the lease runs from then on.
func (s *session) note(was, number machine.SessionID, began time.Time, now store.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.number != was {
		return
	}
	if was != number {
		s.former = was
	}
	s.number, s.said = number, now
	s.recordLocked()
	if until := began.Add(s.fs.cfg.Lease); was != number || until.After(s.until) { // renewals can overtake each other
		s.until = until
	}
	s.clock.observe(began, now.Std().UnixNano())
	close(s.renewed)
	s.renewed = make(chan struct{})
}

func (s *session) id() machine.SessionID {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.number
}

// replace opens another session in the place of old, unless somebody did.
func (s *session) replace(ctx context.Context, old machine.SessionID) error {
	select {
	case s.replacing <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-s.replacing }()
	if s.id() != old {
		return nil
	}
	if s.final.Load() {
		return store.Errorf(store.KindCanceled, "open session", "the mount is closing")
	}
	if old != noSession {
		s.fs.log.Warn("the mount's session expired and other mounts claimed its leases or locks; files on which it held locks must be opened again", "session", old)
	}
	if err := s.begin(ctx); err != nil {
		return err
	}
	s.renewSoon()
	return nil
}

// last returns the session and keeps it from being replaced. Otherwise a renewal that finds it
// closed would open another, which nobody closes.
func (s *session) last(ctx context.Context) machine.SessionID {
	s.final.Store(true)
	select {
	case s.replacing <- struct{}{}: // a replacement that had begun is complete
		<-s.replacing
	case <-ctx.Done():
	}
	return s.id()
}

func (s *session) renewSoon() {
	select {
	case s.replaced <- struct{}{}:
	default:
	}
}

// lease returns the session and when its lease runs out.
func (s *session) lease() (machine.SessionID, time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.number, s.until
}

// toCome reports whether a time is still to come. While a machine is suspended, its monotonic
// clock stands still, which Round drops.
func toCome(t time.Time) bool {
	now := time.Now()
	return now.Before(t) && now.Round(0).Before(t.Round(0))
}

// sure returns when the session is not over as far as our own clock can tell. The machine
// ends no session before its lease has run out.
func (s *session) sure(ctx context.Context) error {
	for {
		s.mu.Lock()
		until, renewed := s.until, s.renewed
		s.mu.Unlock()
		if toCome(until) {
			return nil
		}
		s.stir()
		select {
		case <-renewed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// run renews the lease, three times in each, and once more when life has ended.
func (s *session) run(life context.Context) {
	ctx, refused := s.fs.ctx, false
	s.fs.report(ctx, s.id())
	s.renewSoon() // the first renewal protects the session
	for p, wait, last := newBackoff(), s.fs.cfg.Lease/3, false; !last; {
		last = retry.SleepOrWake(life, wait, s.replaced) != nil // a new session has announced nothing yet
		old := s.id()
		rest, err := s.renew(ctx, old)
		if store.ReasonOf(err) == machine.ReasonSession {
			err = s.replace(ctx, old)
		}
		if denied := store.Is(err, store.KindDenied); denied != refused {
			if refused = denied; denied {
				s.fs.log.Error("the cluster denies this mount access; file operations fail until its credentials or permissions are fixed", "err", err)
			}
		}
		if wait = s.fs.cfg.Lease/3 + rest; err != nil {
			wait = p.Next()
			continue
		}
		if p.Reset(); !last {
			s.fs.report(ctx, s.id())
		}
	}
}

// renew announces what is open and then renews the lease. Whatever began to be opened
// before the last reply came is in the census, if it is open still.
func (s *session) renew(ctx context.Context, number machine.SessionID) (rest time.Duration, err error) {
	if number == noSession {
		return 0, s.replace(ctx, number)
	}
	s.mu.Lock()
	said, former := s.said, s.former
	s.mu.Unlock()
	if err := s.renewDuring(ctx, number, s.announce); err != nil {
		return 0, err
	}
	began := time.Now()
	r, err := s.keepAlive(ctx, machine.Renew{Session: number, Announced: said}, former)
	if err != nil {
		return 0, err
	}
	s.mu.Lock()
	if s.number == number {
		s.former = noSession
	}
	s.mu.Unlock()
	s.note(number, number, began, r.Now)
	if len(r.Recalled) > 0 {
		s.fs.listener.remind(r.Recalled)
	}
	if r.Reap || s.rest.reaping {
		if s.rest.reaping = s.reap(ctx); s.rest.reaping {
			return 0, nil
		}
	}
	return time.Duration(r.Rest) * time.Millisecond, nil
}

// reap removes what nobody can reach any more, as far as that goes without being late for
// the next renewal. It reports whether there is more.
func (s *session) reap(ctx context.Context) (more bool) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, s.fs.cfg.Lease/3) // a range may be away
	defer cancel()
	for range reapSteps {
		if r, err := s.fs.rows.Reap(ctx); err != nil || !r.More || time.Since(began) > s.fs.cfg.Lease/6 {
			return err == nil && r.More
		}
	}
	return true
}

// announce tells the machine what is open, in pages. It repeats a page until that was
// heard: nobody else knows what was in it. A page that is not full is the last, or programs that
// remove files all the time would keep the session from being renewed.
func (s *session) announce(ctx context.Context, number machine.SessionID) error {
	for {
		open, closed := s.fs.inodes.census()
		if len(open)+len(closed) == 0 {
			return nil
		}
		if err := s.fs.behind.settle(ctx); err != nil { // some may not be there yet
			return err
		}
		_, err := ask(ctx, func(ctx context.Context) (*machine.Announced, error) {
			return s.fs.rows.Announce(ctx, &machine.Announce{Session: number, Open: open, Closed: closed})
		})
		s.fs.inodes.said()
		if err != nil { // the session may have been replaced before the census
			s.fs.inodes.unannounce(open)
		}
		if err != nil || max(len(open), len(closed)) < machine.MaxPage {
			return err
		}
	}
}
