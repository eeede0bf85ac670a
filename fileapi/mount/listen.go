package mount

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const (
	// Leases are collected so long, to be asked for with one command: those of a listing for
	// a lull, unless they are a fullBatch, which saves more than a command costs.
	fullBatch  = 4
	lull       = 20 * time.Millisecond
	batchEvery = time.Second
	// sweepEvery is how long a lease is kept that nobody uses; at most twice that.
	sweepEvery = time.Minute
	// deafPause is the longest delay between two questions, if there is nothing new in what
	// nodes answer at once.
	deafPause = 250 * time.Millisecond
)

// listener hears what the mount is to be told, gives leases back, and asks for others. While
// the mount has none and waits for no lock, it only looks when a renewal of the session calls check.
type listener struct {
	fs     *FS
	woken  chan struct{}      // there are leases to be asked for
	needed chan struct{}      // there is something to be heard of
	turn   chan struct{}      // whoever gives leases back or asks for some holds it
	missed chan []machine.Ino // recalls that run is to answer: see remind
	swept  time.Time
	idle   idleness // of hear
	// holdUntil is when the kernel stops trusting the attributes that a crashed process gave it.
	holdUntil time.Time
}

func (l *listener) init(fs *FS) {
	l.fs, l.swept = fs, time.Now()
	l.woken, l.needed, l.turn = make(chan struct{}, 1), make(chan struct{}, 1), make(chan struct{}, 1)
	l.missed = make(chan []machine.Ino, 1)
}

// wake has the listener look soon: there are leases to be asked for, or locks waited for.
func (l *listener) wake() {
	l.fs.session.stir()
	for _, ch := range []chan struct{}{l.woken, l.needed} {
		select {
		case ch <- struct{}{}:
		default:
		}
	}
}

// check has the listener look for notices, also if it expects none: a recall must be answered even
// for a lease that the mount has lost track of.
func (l *listener) check() {
	select {
	case l.needed <- struct{}{}:
	default:
	}
}

// remind takes the recalls that a renewal reported. If polls have stopped vouching for the leases,
// they are answered without one: a write lease does not lapse while the session is renewed.
func (l *listener) remind(recalled []machine.Ino) {
	l.check()
	if l.fs.leases.trusted() {
		return
	}
	select {
	case l.missed <- recalled:
	default: // the next renewal reports them again
	}
	l.wake()
}

// hear follows notices as they come. What fails is tried again; if that goes on, no lease counts
// any more.
func (l *listener) hear(life context.Context) {
	waits := false // the last answer came just now
	for p := newBackoff(); life.Err() == nil; {
		if !l.fs.locks.waits() && !l.fs.leases.any() {
			select {
			case <-l.needed:
			case <-life.Done():
				return
			}
			waits = false
			p.Reset()
		}
		began := time.Now()
		news, err := l.look(life, l.fs.session.id(), waits)
		waits = err == nil
		if waits && news || time.Since(began) > store.Patience/2 {
			p.Reset()
		}
		p.LimitNext(deafPause)
		p.Wait(life)
	}
}

// look asks for the notices of a session and follows them. Only then do its leases go on counting:
// one that is not given back ends the session, and all the others with it. After a while in which
// nothing was asked it does not wait for notices, as until then no lease counts.
func (l *listener) look(life context.Context, s machine.SessionID, waits bool) (news bool, err error) {
	began, notices := time.Now(), l.fs.rows.Notices
	if waits {
		notices = l.await
	}
	n, err := notices(life, s)
	if err != nil {
		return false, err
	}
	news = l.fs.locks.grant(n.Granted)
	if len(n.Recalled) > 0 {
		news = true
		l.turn <- struct{}{}
		err = l.yield(l.fs.ctx, s, l.fs.leases.recall(n.Recalled))
		<-l.turn
	}
	if err == nil && len(n.Recalled)+len(n.Granted) < machine.MaxPage {
		l.fs.leases.hear(began)
	}
	return news, err
}

// run asks for leases, and gives back those that nobody uses. What fails is tried again.
func (l *listener) run(life context.Context) {
	for l.wait(life) {
		for life.Err() == nil && l.takeTurn() {
		}
	}
}

// takeTurn reports whether more leases may be wanted. It asks for one delegation and one batch at most,
// because recalls wait for the turn, and programs can want new leases for ever.
func (l *listener) takeTurn() (more bool) {
	l.turn <- struct{}{}
	defer func() { <-l.turn }()
	s := l.fs.session.id()
	if s == noSession || l.tend(l.fs.ctx, s) != nil {
		return false
	}
	borrowed, err := l.borrow(l.fs.ctx, s)
	if err != nil {
		return false
	}
	return l.ask(l.fs.ctx, s) || borrowed
}

func (l *listener) wait(ctx context.Context) bool {
	var next <-chan time.Time
	if l.fs.leases.any() {
		t := time.NewTimer(batchEvery / 2)
		defer t.Stop()
		next = t.C
	}
	select {
	case <-next:
	case <-l.woken:
		if !l.fs.leases.worthAsking() {
			time.Sleep(lull)
		}
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// tend gives back the leases that are due.
func (l *listener) tend(ctx context.Context, s machine.SessionID) error {
	select {
	case recalled := <-l.missed:
		if err := l.yield(ctx, s, l.fs.leases.recall(recalled)); err != nil {
			return err
		}
	default:
	}
	if time.Since(l.swept) >= sweepEvery {
		l.swept = time.Now()
		if err := l.yield(ctx, s, l.fs.leases.sweep()); err != nil {
			return err
		}
	}
	if d := l.fs.leases.discarded(); len(d.all)+len(d.shown) > 0 {
		if err := l.yield(ctx, s, d); err != nil {
			return err
		}
	}
	if d := l.fs.leases.evict(); len(d.all)+len(d.shown) > 0 {
		return l.yield(ctx, s, d)
	}
	return nil
}

// yield gives leases back.
func (l *listener) yield(ctx context.Context, s machine.SessionID, d dropped) error {
	if len(d.all) > 0 {
		time.Sleep(time.Until(l.holdUntil))
	}
	l.fs.changes.attributes(d.shown)
	if err := l.fs.behind.settle(ctx); err != nil {
		return err
	}
	for inos := d.all; len(inos) > 0; {
		n := min(len(inos), machine.MaxPage)
		err := l.fs.rows.Yield(ctx, &machine.Yield{Session: s, Inos: inos[:n]})
		if store.Is(err, store.KindTimeout) {
			l.fs.leases.doubt(s) // it could take a lease that we get later
		}
		if err != nil {
			l.fs.leases.returnLater(inos)
			return err
		}
		inos = inos[n:]
	}
	return nil
}

// lease asks for leases, for which the tickets are taken. The attributes that come with them are
// remembered, so the machine must know all that was promised.
func (l *listener) lease(ctx context.Context, x *machine.Lease) (*machine.Leased, error) {
	if err := l.fs.behind.settle(ctx); err != nil {
		return nil, err
	}
	return l.fs.rows.Lease(ctx, x)
}

// borrow asks for a directory to be lent, and reports whether it was. One with a quota is refused each time.
func (l *listener) borrow(ctx context.Context, s machine.SessionID) (granted bool, err error) {
	t, ok := l.fs.leases.toBorrow(s)
	if !ok {
		return false, nil
	}
	if err := l.fs.behind.settle(ctx); err != nil { // see lease
		return false, err
	}
	r, err := l.fs.rows.Delegate(ctx, &machine.Delegate{Caller: machine.Caller{Session: s, UID: t.who}, Dir: t.n})
	switch {
	case store.ReasonOf(err) == machine.ReasonStale, store.Is(err, store.KindNoSpace):
	case store.Is(err, store.KindDenied): // it is confined to a directory, or to a user
		l.fs.leases.unlendable()
	case err != nil:
		return false, err
	case r.Granted:
		l.fs.leases.borrowed(t.ticket, r)
		return true, nil
	}
	return false, nil
}

// ask asks for a batch of the leases that are wanted, and reports whether one was answered.
func (l *listener) ask(ctx context.Context, s machine.SessionID) bool {
	tickets := l.fs.leases.batch(s)
	if len(tickets) == 0 {
		return false
	}
	x := &machine.Lease{Caller: machine.Caller{Session: s}}
	for _, t := range tickets {
		x.Inos = append(x.Inos, t.n)
	}
	r, err := l.lease(ctx, x)
	if unknown(err) {
		l.fs.leases.unlist()
	}
	if err != nil {
		r = &machine.Leased{}
	}
	l.fs.leases.grant(tickets, r)
	return err == nil
}
