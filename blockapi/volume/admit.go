package volume

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/blockapi/volume/guestfs"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/store"
)

const (
	// shortfallWait is how long writes wait while less is being reclaimed than they lack. The figure
	// lags behind deletions. It never falls to 0 while other writes use the reserve.
	shortfallWait = 15 * time.Second
	// maxSpaceWait bounds the wait of a write that gets none of the reclaimed space.
	maxSpaceWait = 5 * time.Minute
)

// admission is the state by which a volume copes with a lack of space.
type admission struct {
	inFlight atomic.Int64 // bytes of the admitted writes that have not returned

	compact  chan struct{} // wakes the compactor
	tight    compaction    // of the blobs below tightPercent
	thorough compaction    // of all blobs with a dead page

	reserveWrites atomic.Uint64             // how many were admitted to the reserve
	shortfall     atomic.Pointer[time.Time] // since when reclaiming is not enough; see shortfallWait

	headWrites atomic.Uint64 // changes of the superblock
	layout     *memo[guestfs.Layout]
	retained   *memo[int64]
}

// compaction is a request of waiting writes to the compactor. Both numbers are one more than
// the flush count at which a write asked.
type compaction struct{ asked, done atomic.Uint64 }

// admit returns when the cluster has room for a write, whose pages it adds to space.inFlight, and
// reports whether that room is in the reserve. An acknowledged write must be flushable, so this is
// where a volume runs out of space. While anything may still free enough space, the write waits;
// then the error is [store.KindNoSpace].
func (v *Volume) admit(ctx context.Context, p []byte, off int64) (inReserve bool, _ error) {
	n := pageBytes(off, int64(len(p)))
	s := capacity.Of(ctx, v.cfg.Store, v.family, capacity.Cached)
	if v.takePlenty(s, n) {
		return false, nil
	}
	w := waitingWrite{v: v, n: n, began: time.Now(), reserveWrites: v.space.reserveWrites.Load()}
	for {
		switch err := w.look(ctx, p, off, s); {
		case store.Is(err, store.KindUnavailable), store.Is(err, store.KindTimeout): // requests outlast outages
		case err != nil:
			return false, err
		case w.take(s):
			return w.inReserve, nil
		case !w.makeRoom(ctx, s) && ctx.Err() == nil:
			v.cache.reserve.rejected(v.key(), &w.demand)
			return false, v.noSpace()
		}
		select {
		case <-time.After(spaceRetry):
		case <-v.lost:
			return false, v.served()
		case <-ctx.Done():
			return false, ctx.Err()
		}
		s = capacity.Of(ctx, v.cfg.Store, v.family, w.freshness())
		if v.takePlenty(s, n) {
			return false, nil
		}
	}
}

func (v *Volume) key() volumeKey {
	return volumeKey{v.family, v.branch, v.info.Load().Reservations.PodHost() != ""}
}

// takePlenty admits n bytes if there is room for them and for all that the process has buffered.
func (v *Volume) takePlenty(s capacity.Space, n int64) bool {
	inFlight := v.space.inFlight.Add(n)
	if !s.Known {
		return true
	}
	if uint64(dirtyFactor*v.cache.dirty.used.Load()+inFlight+copyRoom) > s.Writable {
		v.space.inFlight.Add(-n)
		return false
	}
	v.cache.reserve.reset()
	v.space.endShortfall()
	return true
}

func (a *admission) endShortfall() {
	if a.shortfall.Load() != nil {
		a.shortfall.Store(nil)
	}
}

// waitingWrite is a write on a cluster that is nearly full.
type waitingWrite struct {
	v             *Volume
	n             int64 // bytes of its pages
	began         time.Time
	reserveWrites uint64 // the volume's count when it began

	// Set by look:
	demand   demand
	entitled bool // it may use the reserve

	// Set by take:
	others    int64 // bytes of the other writes in flight
	flushes   uint64
	stuck     bool // the last flush found no space
	buffered  bool
	compacted bool // by admission.tight, since the last flush
	exhausted bool // likewise by admission.thorough: the volume has no dead pages
	inReserve bool
}

// freshness returns how new the next figure must be. A cached one misses what journals and other
// nodes have taken, and in its lifetime a bulk writer could fill the reserve.
func (w *waitingWrite) freshness() capacity.Freshness {
	if w.entitled {
		return capacity.Cached
	}
	return capacity.Current
}

// look decides whether the write may use the reserve.
func (w *waitingWrite) look(ctx context.Context, p []byte, off int64, s capacity.Space) (err error) {
	w.demand = demand{}
	if s.Reserve > 0 && s.Writable < uint64(w.n+copyRoom) {
		w.demand, err = w.v.demandOf(ctx, p, off, s)
	}
	w.entitled = err == nil && w.v.cache.reserve.allows(w.v.key(), &w.demand)
	return err
}

// take admits the write if it fits.
func (w *waitingWrite) take(s capacity.Space) bool {
	v := w.v
	w.others = v.space.inFlight.Add(w.n) - w.n
	v.mu.Lock()
	w.stuck = v.flush.full != nil
	w.flushes = v.flush.count
	w.buffered = v.log.Last() > v.flush.done
	v.mu.Unlock()
	w.compacted = v.space.tight.done.Load() > w.flushes
	w.exhausted = v.space.thorough.done.Load() > w.flushes
	switch {
	case w.stuck:
	case !w.buffered && w.fitsOutside(s, w.others): // the buffers of other volumes fit into the reserve
		v.space.endShortfall()
		return true
	case w.fitsReserve(s, w.unflushed()) && v.cache.reserve.take(v.key(), &w.demand):
		v.space.reserveWrites.Add(1)
		w.inReserve = true
		return true
	}
	v.space.inFlight.Add(-w.n)
	return false
}

// unflushed returns the most space that the writes before this one will take.
func (w *waitingWrite) unflushed() int64 {
	if !w.buffered {
		return w.others
	}
	return w.others + dirtyFactor*w.v.cache.dirty.used.Load()
}

// fitsOutside reports whether the write needs no reserve after some bytes of other writes.
func (w *waitingWrite) fitsOutside(s capacity.Space, before int64) bool {
	need := before + w.n
	if !w.compacted {
		need += copyRoom
	}
	return uint64(need) <= s.Writable
}

// fitsReserve reports whether the reserve takes the write after some bytes of other writes.
func (w *waitingWrite) fitsReserve(s capacity.Space, before int64) bool {
	if !w.entitled || w.demand.isData() && before > w.demand.dataShare() {
		return false
	}
	return uint64(before+w.n+w.demand.floor(w.exhausted)) <= s.WithReserve
}

// makeRoom starts the next step that may free space. It returns false if waiting is in vain.
func (w *waitingWrite) makeRoom(ctx context.Context, s capacity.Space) bool {
	v := w.v
	inVain := !w.entitled && w.fallsShort(s)
	switch {
	case inVain && v.space.reserveWrites.Load() != w.reserveWrites:
		return false // there may always be another flush to wait for
	case w.stuck:
	case w.buffered, w.others > 0 && (w.fitsOutside(s, 0) || w.fitsReserve(s, 0)):
		v.urge() // overwritten blobs are freed by the flush
		return true
	case !w.compacted:
		v.space.tight.asked.Store(w.flushes + 1)
		v.wakeCompactor()
		return true
	}
	s = capacity.Of(ctx, v.cfg.Store, v.family, capacity.Current)
	if !s.Known || !w.stuck && (w.fitsOutside(s, 0) || w.fitsReserve(s, 0)) {
		return true
	}
	soon := capacity.Space{WithReserve: s.WithReserve + s.Reclaimable}
	if w.entitled && !w.stuck && !w.exhausted && !w.fitsReserve(soon, 0) {
		v.space.thorough.asked.Store(w.flushes + 1)
		v.wakeCompactor()
		return true
	}
	return s.Reclaimable > 0 && !inVain && time.Since(w.began) < maxSpaceWait
}

// fallsShort reports whether reclaiming has long been too little to refill the reserve and make room for the write.
func (w *waitingWrite) fallsShort(s capacity.Space) bool {
	a := &w.v.space
	if s.Reserve == 0 {
		return false
	}
	refill := s.Reserve - min(s.WithReserve, s.Reserve)
	if s.Writable+s.Reclaimable >= refill+uint64(w.n) && time.Since(w.began) < maxSpaceWait {
		a.endShortfall()
		return false
	}
	since := a.shortfall.Load()
	if since == nil {
		a.shortfall.CompareAndSwap(nil, new(time.Now()))
		return false
	}
	return time.Since(*since) > shortfallWait
}

// noteChange outdates the layout after a write or a trim that may have changed the superblock.
func (a *admission) noteChange(off int64) {
	if off < guestfs.HeadBytes {
		a.headWrites.Add(1)
	}
}
