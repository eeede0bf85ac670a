package wal

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/stack"
	"github.com/cairn-storage/cairn/store"
)

const (
	// An Append carries at most so much, about.
	batchBytes   = 4 << 20
	batchRecords = 4096

	// retryDelay is how long a holder that failed is left alone.
	retryDelay = 50 * time.Millisecond
	// shunTime is how long no segment is begun at one that was too slow or full.
	shunTime = 10 * time.Second
)

// holder is who keeps replicas. At most one goroutine sends records to it, and
// one asks it to sync; they end when there is nothing to do.
type holder struct {
	id     uint32
	run    func() // sends
	work   []*replica
	ctx    context.Context // of calls; ends when it is given up
	cancel context.CancelFunc
	bad    bool      // it has failed, and not answered since
	shun   time.Time // no use for a segment until then

	sending bool
	busy    time.Time // since when it owes an answer to an Append; zero: it does not
	began   time.Time // when the running Append was sent; zero: none runs
	batch   []*Record // what it was sent
	wire    []store.Record
	syncIn  uint64 // the life in which the running Append is to sync too; 0: it does not sync

	syncing bool
	slow    bool      // its last sync was; see slowSync
	asked   time.Time // since when it owes an answer to a Sync
	life    uint64    // of its machine, at the last Sync; who syncs changes it, under the lock
}

func (h *holder) good() bool { return !h.bad && (h.shun.IsZero() || time.Now().After(h.shun)) }

func (l *Log) holderLocked(id uint32) *holder {
	h := l.mu.holders[id]
	if h == nil {
		h = &holder{id: id}
		h.run = func() { l.send(h) }
		h.ctx, h.cancel = context.WithCancel(l.ctx)
		l.mu.holders[id] = h
	}
	return h
}

// sendLocked wakes the holders that the present segment has records for.
func (l *Log) sendLocked() {
	s := l.presentLocked()
	if s == nil || l.mu.err != nil {
		return
	}
	for _, r := range s.replicas {
		if h := r.holder; !h.sending && !r.dropped && (r.last < l.mu.last || !r.begun) {
			h.sending = true
			l.calls.Add(1)
			go h.run()
		}
	}
}

// send sends a holder what there is for it, piece by piece, while the records of
// the next piece gather.
func (l *Log) send(h *holder) {
	stack.Grow()
	defer l.calls.Done()
	for {
		r, ctx := l.next(h)
		if r == nil {
			return
		}
		for _, x := range h.batch {
			h.wire = append(h.wire, x.stored())
		}
		synced, err := l.appendBatch(ctx, h, r.segment.Segment)
		if !l.sent(h, r, synced, err) && retry.Sleep(l.ctx, retryDelay) != nil {
			return
		}
	}
}

// appendBatch sends a holder its batch. A sync counts only if the holder's machine has not been
// down since the last one. Otherwise [Log.sync] finds out what is left.
func (l *Log) appendBatch(ctx context.Context, h *holder, s store.Segment) (synced bool, err error) {
	if h.syncIn == 0 {
		return false, l.cfg.Journals.Append(ctx, h.id, s, l.cfg.Epoch, h.wire)
	}
	life, err := l.cfg.Journals.AppendSync(ctx, h.id, s, l.cfg.Epoch, h.wire)
	return life == h.syncIn, err
}

// next takes the records that the holder is to be sent now, of the oldest of its
// replicas that lacks any. They stay as they are until sent.
func (l *Log) next(h *holder) (*replica, context.Context) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.mu.err == nil && len(h.work) > 0 {
		r := h.work[0]
		upto := min(r.segment.end, l.mu.last)
		if !l.wantsLocked(r) {
			h.work = h.work[1:]
			continue
		}
		if r.last == upto && r.begun {
			break
		}
		h.fill(l.mu.queue.from(r.last+1), upto)
		h.syncIn = 0
		if !h.slow && l.syncsEarlyLocked(h.batch) {
			h.syncIn = h.life
		}
		h.began = time.Now()
		if h.busy.IsZero() {
			h.busy = h.began
		}
		l.watchLocked()
		return r, h.ctx
	}
	h.sending, h.busy = false, time.Time{}
	return nil, nil
}

// fill takes records for one Append.
func (h *holder) fill(queue []*Record, upto machine.LSN) {
	h.batch, h.wire = h.batch[:0], h.wire[:0]
	size := int64(0)
	for _, r := range queue {
		if r.LSN > upto || size >= batchBytes || len(h.batch) >= batchRecords {
			break
		}
		r.Retain()
		size += r.Size()
		h.batch = append(h.batch, r)
	}
}

// sent notes how an Append ended, and reports whether to go on at once.
func (l *Log) sent(h *holder, r *replica, synced bool, err error) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := len(h.batch)
	if err == nil {
		r.begun = true
		if n > 0 {
			r.last = h.batch[n-1].LSN
		}
		if synced {
			r.synced = r.last
			h.slow = late(h.began, slowSync)
		}
		h.busy, h.bad = time.Time{}, false
	}
	h.began = time.Time{}
	for _, x := range h.batch {
		x.Release()
	}
	clear(h.batch)
	clear(h.wire)
	if err != nil {
		l.failedLocked(h, r, err)
	}
	l.advanceLocked()
	l.chooseLocked()
	return err == nil
}

// failedLocked notes that a call to a holder failed. r, if it is not nil, is what
// records were appended to.
func (l *Log) failedLocked(h *holder, r *replica, err error) {
	h.bad = true
	switch store.KindOf(err) {
	case store.KindPrecondition:
		if store.ReasonOf(err) == store.ReasonFenced {
			l.lostLocked(err)
		}
	case store.KindUnavailable, store.KindTimeout, store.KindCanceled:
		return // it may be there again soon
	case store.KindNoSpace:
		h.shun = time.Now().Add(shunTime)
	}
	// It has no room, or not what it had: its machine went down.
	if r != nil {
		r.dropped = true
	}
}
