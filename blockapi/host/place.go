package host

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/qos"
)

// place is a volume as this process knows it: where it is served, and who of here
// uses it.
type place struct {
	host  *Host
	id    catalog.VolumeID
	users int // under host.mu: devices that are open, and calls

	site    atomic.Pointer[site] // nil: to be found
	size    atomic.Int64         // the greatest that was heard of
	silence silence              // of the owner

	retired atomic.Uint64 // the newest epoch that a client has asked to end; see retire

	unowned   unowned
	unflushed unflushed

	mu struct {
		sync.Mutex
		task     *task         // what goes on instead of requests
		released time.Time     // when the volume was given up for good
		life     *life         // of the devices that are open
		clients  []*Client     // of these devices, in the order of their coming
		openFor  time.Duration // how long the next opening may take

		// What the volume may do, if it was owned here; else which share of its
		// credits its owner said that it has.
		limit   *qos.Limiter
		balance float64
	}
}

func newPlace(h *Host, id catalog.VolumeID) *place {
	p := &place{host: h, id: id}
	p.mu.life, p.mu.balance = new(life), 1
	return p
}

// site is where a volume is served: one of the two is set. It does not change; a
// request that fails there leaves it, and the next one looks for another.
type site struct {
	own    *owned
	remote *remote

	reverted uint64 // [machine.Volume.Reverted], which is constant within an epoch
}

// task finds the volume or gives it up. Requests wait for its end.
type task struct {
	done    chan struct{}
	refused chan struct{} // under place.mu: closed when a claim has found no quorum; see forgetRefusal
	err     error         // why requests that waited must fail
	waiting int           // under place.mu
	busy    bool          // under place.mu: the volume is being opened or closed here
}

// life of devices ends when their volume is released for good.
type life struct{ over atomic.Bool }

// send has a request carried out at a site, once.
func (p *place) send(ctx context.Context, s *site, q *request) error {
	switch {
	case s.remote != nil:
		return s.remote.do(ctx, q)
	case q.op == opRelease, q.op == opYield:
		return p.giveUp(ctx, s, q.op == opRelease)
	}
	return s.own.do(ctx, q)
}

// do has a request carried out by whoever owns the volume, however often that
// changes, and returns when it is, when the volume refuses it, or when ctx ends.
func (p *place) do(ctx context.Context, q *request) error {
	moved, late := false, false
	for pause := newBackoff(); ; {
		if !late && q.op.changes() && p.site.Load() == nil {
			late = true
			defer nbd.Late(ctx)()
		}
		s, err := p.findFor(ctx, q)
		switch {
		case err == errNoOwner:
			err = p.readUnowned(ctx, q)
		case err != nil:
			return err
		case q.predates(s.reverted):
			return errReverted
		case q.epoch != nil && q.op.changes() && s.epoch() != *q.epoch:
			return errEpochOver
		default:
			err = p.send(ctx, s, q)
		}
		switch {
		case err == nil:
			return nil
		case err == errElsewhere:
			if moved {
				pause.Wait(ctx)
			}
			moved = true
			// Also if ctx has ended: what others send from now on must not be
			// overtaken by this request, should it still be on its way.
			if ctx.Err() == nil || q.op.changes() {
				p.site.CompareAndSwap(s, nil)
			}
		case !q.repeats(err):
			return err
		default:
			pause.Wait(ctx)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		if q.holes != nil {
			q.holes.Reset()
		}
	}
}

// find returns where the volume is served.
func (p *place) find(ctx context.Context) (*site, error) {
	return p.findFor(ctx, &request{op: opState})
}

// findFor is [place.find], but returns errNoOwner if the request can do without one. A nil
// request is the opening of a device.
func (p *place) findFor(ctx context.Context, q *request) (*site, error) {
	for {
		if s := p.site.Load(); s != nil {
			return s, nil
		}
		optional := p.mayGoUnowned(q)
		if optional && p.unowned.active() {
			return nil, errNoOwner
		}
		t, err := p.join()
		if err != nil {
			return nil, err
		}
		if t == nil {
			continue // it was found just now
		}
		var refused <-chan struct{}
		if optional {
			p.mu.Lock()
			refused = t.refused
			p.mu.Unlock()
		}
		select {
		case <-t.done:
			err = t.err
		case <-refused:
			err = errNoOwner
		case <-ctx.Done():
			err = ctx.Err()
		}
		p.mu.Lock()
		t.waiting--
		p.mu.Unlock()
		if err != nil {
			return nil, err
		}
	}
}

// join returns the task to wait for. If there is none, it begins to search.
func (p *place) join() (*task, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.site.Load() != nil {
		return nil, nil
	}
	if p.mu.task == nil && !p.beginLocked(p.search) {
		return nil, errStopped
	}
	p.mu.task.waiting++
	return p.mu.task, nil
}

// beginLocked starts a task; there must be none. Its function returns with what
// [place.end] did.
func (p *place) beginLocked(f func(t *task)) bool {
	t := &task{done: make(chan struct{}), refused: make(chan struct{})}
	if !p.host.start(func() { f(t) }) {
		return false
	}
	p.mu.task = t
	return true
}

// end ends a task with what it found.
func (p *place) end(t *task, s *site, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.site.Store(s)
	p.mu.task, t.err = nil, err
	close(t.done)
}

// state says what this process has of the volume.
func (p *place) state() state {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.site.Load(); s != nil && s.own != nil {
		stuck := s.own.counts.stuckFor() > stuckAfter && s.own.volume.Cut()
		return state{Epoch: s.own.epoch, Size: s.own.volume.Size(), Balance: s.own.limit.Balance(), Format: wireV3, Stuck: stuck}
	}
	return state{Busy: p.mu.task != nil && p.mu.task.busy}
}

// currentSize is the size of the volume, never less than it was.
func (p *place) currentSize() int64 {
	if s := p.site.Load(); s != nil && s.own != nil {
		p.grow(s.own.volume.Size())
	}
	return p.size.Load()
}

func (p *place) grow(size int64) {
	for old := p.size.Load(); size > old && !p.size.CompareAndSwap(old, size); old = p.size.Load() {
	}
}

// isReleased reports whether the volume was given up for good just now.
func (p *place) isReleased() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Since(p.mu.released) < releasedFor
}

// release ends the devices that are open, as the owner has said.
func (p *place) release() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.endDevicesLocked()
}
