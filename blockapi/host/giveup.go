package host

import (
	"context"
	"errors"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// releasedFor is how long a process remembers that it gave a volume up for good:
// until then clients elsewhere are told to leave.
const releasedFor = 10 * time.Second

// close flushes the volume and gives it up, for as long as that may take. If it cannot
// be flushed now, the next owner replays its journal.
func (o *owned) close(limit time.Duration) error {
	if !o.gate.close() {
		<-o.closed
		return o.err
	}
	defer close(o.closed)
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	drained := o.gate.drain(ctx)
	err := o.volume.Close(ctx)
	if isLost(err) {
		o.lost = true
		err = nil // it is the next owner's affair
	}
	o.err = errors.Join(drained, err)
	return o.err
}

// guard lets go of a volume that another process has taken.
func (p *place) guard(s *site) {
	<-s.own.volume.Lost()
	if p.site.CompareAndSwap(s, nil); !s.own.gate.closed.Load() {
		p.host.log.Warn("another process has taken the volume over", "volume", p.id, "epoch", s.own.epoch)
		// A read without a quorum fences the journal too, and leaves this process the owner on record.
		p.host.setAbandoned(p.id, s.own.epoch, true)
	}
	_ = s.own.close(closeTime) // there is nothing left to flush
	p.host.activities.note(p.id, s.own)
}

// giveUp flushes a volume that is served here and lets go of it. Requests that come
// meanwhile wait, and find the next owner; if it is for good, the devices that are
// open have come to their end.
func (p *place) giveUp(ctx context.Context, s *site, forGood bool) error {
	result := make(chan error, 1)
	if !p.beginGiveUp(s, forGood, closeTime, result) {
		return errElsewhere
	}
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (p *place) beginGiveUp(s *site, forGood bool, limit time.Duration, result chan<- error) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mu.task != nil || p.site.Load() != s {
		return false
	}
	began := p.beginLocked(func(t *task) {
		err := s.own.close(limit)
		p.host.setAbandoned(p.id, s.own.epoch, err != nil || s.own.lost)
		p.end(t, nil, nil)
		result <- err
	})
	if !began {
		return false
	}
	p.mu.task.busy = true
	p.site.Store(nil)
	if forGood {
		p.mu.released = time.Now()
		p.endDevicesLocked()
	}
	return true
}

// endDevicesLocked makes every later request of the devices that are open fail.
func (p *place) endDevicesLocked() {
	p.mu.life.over.Store(true)
	p.mu.life, p.mu.clients = new(life), nil
}

// stop is giveUp of a host that is closed. It begins no tasks any more. That a volume
// cannot be flushed now, because other processes stop too, is no failure.
func (p *place) stop() error {
	p.mu.Lock()
	t := p.mu.task
	p.mu.Unlock()
	if t != nil {
		<-t.done
	}
	s := p.site.Swap(nil)
	if s == nil || s.own == nil {
		return nil
	}
	err := s.own.close(stopTime)
	switch store.KindOf(err) {
	case store.KindUnavailable, store.KindTimeout, store.KindCanceled:
		p.host.log.Info("a volume was not flushed; its next owner replays the journal", "volume", p.id, "err", err)
		return nil
	}
	return err
}
