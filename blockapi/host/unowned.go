package host

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/blockapi/volume"
	"github.com/cairn-storage/cairn/store"
)

// Reads of a volume that nobody can claim, because its metadata group has no majority.

// errNoOwner tells a read that it need not wait for the search.
var errNoOwner = errors.New("the volume cannot be claimed without a quorum")

const (
	// unownedFor is how long reads go on without an owner after a claim has found no quorum.
	unownedFor = 5 * time.Second
	// peekTimeout bounds the wait for journal replicas, so that the row is read again.
	peekTimeout = 30 * time.Second
)

// unowned is a place's way to read without an owner.
type unowned struct {
	refused atomic.Pointer[time.Time] // when a claim last found no quorum; nil: there is an owner

	mu     sync.RWMutex // held shared by reads, and exclusively to open or close
	reader *volume.Unowned
}

func (u *unowned) active() bool {
	at := u.refused.Load()
	return at != nil && time.Since(*at) < unownedFor
}

// close closes the reader if it is the given one, or any if that is nil.
func (u *unowned) close(only *volume.Unowned) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.reader != nil && (only == nil || u.reader == only) {
		u.reader.Close()
		u.reader = nil
	}
}

func (u *unowned) isOpen() bool {
	u.mu.RLock()
	defer u.mu.RUnlock()
	return u.reader != nil
}

// awaitsOwner reports whether the volume was last read here without an owner, and a client is
// still connected.
func (p *place) awaitsOwner() bool {
	p.mu.Lock()
	connected := len(p.mu.clients) > 0
	p.mu.Unlock()
	return connected && p.unowned.isOpen()
}

// mayGoUnowned reports whether a request can be answered without an owner. Bytes that were
// written through this process and not flushed cannot: the journal replicas that are left may
// lack them.
func (p *place) mayGoUnowned(q *request) bool {
	return q == nil || (q.op == opRead || q.op == opExtents || q.op == opCache) && !p.unflushed.overlaps(q.off, q.n)
}

// readUnowned carries out a request for which mayGoUnowned holds.
func (p *place) readUnowned(ctx context.Context, q *request) error {
	u := &p.unowned
	if err := p.openUnowned(ctx); err != nil {
		return err
	}
	u.mu.RLock()
	r, err := u.reader, error(volume.ErrOutdated)
	if r != nil {
		err = serveUnowned(ctx, r, q)
	}
	u.mu.RUnlock()
	if r != nil && err == volume.ErrOutdated {
		p.forgetRefusal()
		u.close(r)
	}
	return err
}

func (p *place) openUnowned(ctx context.Context) (err error) {
	u := &p.unowned
	if u.isOpen() {
		return nil
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.reader != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, peekTimeout)
	defer cancel()
	u.reader, err = volume.OpenUnowned(ctx, p.host.volumes, p.id.Family, p.id.Branch)
	if isLost(err) {
		return store.Errorf(store.KindUnavailable, "read volume", "it has a new owner")
	}
	return err
}

func serveUnowned(ctx context.Context, r *volume.Unowned, q *request) error {
	switch rights := newRights(r.Info(), nil); {
	case q.predates(r.Info().Reverted):
		return errReverted
	case rights.detached(q):
		return errDetached
	case !rights.allow(q):
		return errReserved
	case q.op == opRead:
		return r.Read(ctx, q.p, q.off, q.holes)
	case q.op == opExtents:
		if err := collectExtents(ctx, r, q); err != nil {
			return err
		}
	}
	return r.Check(ctx)
}

// unflushed remembers roughly which bytes were changed through this process since the last flush.
// It may name too many.
type unflushed struct {
	begun, done atomic.Uint64       // flushes; done is the number of the latest that succeeded
	stripes     [1024]atomic.Uint64 // the number of the first flush that covers a stripe's last change
}

const stripeBytes = 64 << 10

// each visits the stripes of a range.
func (u *unflushed) each(off, n int64, visit func(*atomic.Uint64)) {
	first := off / stripeBytes
	for i := first; i*stripeBytes < off+n && i < first+int64(len(u.stripes)); i++ {
		visit(&u.stripes[i%int64(len(u.stripes))])
	}
}

// changed notes a change that has succeeded.
func (u *unflushed) changed(off, n int64) {
	next := u.begun.Load() + 1
	u.each(off, n, func(stripe *atomic.Uint64) { raise(stripe, next) })
}

func (u *unflushed) overlaps(off, n int64) (yes bool) {
	done := u.done.Load()
	u.each(off, n, func(stripe *atomic.Uint64) { yes = yes || stripe.Load() > done })
	return yes
}

func raise(a *atomic.Uint64, to uint64) {
	for old := a.Load(); old < to && !a.CompareAndSwap(old, to); old = a.Load() {
	}
}

// doNoting is [place.do], and keeps track of what is not flushed.
func (p *place) doNoting(ctx context.Context, q *request) error {
	var flush uint64
	if q.op == opFlush || q.fua {
		flush = p.unflushed.begun.Add(1)
	}
	err := p.do(ctx, q)
	switch {
	case err != nil:
	case flush != 0:
		raise(&p.unflushed.done, flush)
	case q.op.changes():
		p.unflushed.changed(q.off, q.n)
	}
	return err
}

// noteClaim lets reads go on without an owner, or ends that, by the result of a search step.
func (p *place) noteClaim(t *task, found *site, err error) {
	switch {
	case found != nil:
		p.unowned.refused.Store(nil)
		p.host.start(func() { p.unowned.close(nil) })
	case store.NoQuorum(err):
		p.unowned.refused.Store(new(time.Now()))
		p.mu.Lock()
		defer p.mu.Unlock()
		if !t.wasRefusedLocked() {
			close(t.refused)
		}
	}
}

// forgetRefusal makes reads wait for the next claim, because the volume's row has changed. A claim
// may have succeeded, and each new reader would fence its recovery.
func (p *place) forgetRefusal() {
	p.unowned.refused.Store(nil)
	p.mu.Lock()
	defer p.mu.Unlock()
	if t := p.mu.task; t != nil && t.wasRefusedLocked() {
		t.refused = make(chan struct{})
	}
}

func (t *task) wasRefusedLocked() bool {
	select {
	case <-t.refused:
		return true
	default:
		return false
	}
}
