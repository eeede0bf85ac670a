package volume

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	// maxDirty is how much of a volume may wait for being flushed, in bytes of memory;
	// flushBytes is when a flush begins.
	maxDirty   = 256 << 20
	flushBytes = 32 << 20
	// maxLag and flushLag are the same for the journal: whoever writes to one place all
	// the time takes little memory, but the next owner must replay it all.
	maxLag   = 512 << 20
	flushLag = 64 << 20
	// idleAfter is how long nobody must have written, and maxAge how old the oldest
	// write gets, before less than that is flushed. What is written over meanwhile
	// costs nothing.
	idleAfter = 3 * time.Second
	maxAge    = 30 * time.Second
	// flushDelay is how long to wait after a flush that failed; each time it fails
	// again, twice that, up to maxDelay.
	flushDelay = 200 * time.Millisecond
	maxDelay   = 10 * time.Second
)

// flusher moves layers into the rows, one after the other.
func (v *Volume) flusher() {
	backoff := retry.Exponential(flushDelay, maxDelay)
	task := v.track(store.WorkVolumeFlush)
	defer task.Done()
	for v.ctx.Err() == nil {
		l, wait := v.due()
		wake := v.wake
		if l != nil {
			err := v.flushLayer(v.ctx, l)
			v.report(err)
			task.Note(err)
			if v.flushFailed(err) {
				backoff.LimitNext(fullDelay)
				if !v.punchAhead(v.ctx) {
					v.log.Reject(err)
				}
			}
			if err == nil {
				if v.short(v.ctx) {
					v.wakeCompactor()
				}
				backoff.Reset()
				continue
			}
			wait, wake = backoff.Next(), nil
		}
		retry.SleepOrWake(v.ctx, wait, wake)
	}
}

// track returns the task of one of the volume's loops.
func (v *Volume) track(kind string) retry.Task {
	return retry.Track(v.cfg.Store.Retries(), kind, "volume "+machine.FormatID(machine.VolumePrefix, v.family, uint32(v.branch)))
}

// report logs when flushes begin to fail and when they succeed again. Writers only get
// slower meanwhile.
func (v *Volume) report(err error) {
	v.mu.Lock()
	was := v.flush.failing
	v.flush.failing = err != nil
	v.mu.Unlock()
	log := v.cfg.Logger.With("family", v.family.ID(), "volume", v.branch)
	switch {
	case v.ctx.Err() != nil:
	case err != nil && !was:
		log.Warn("flushing a volume failed and will be retried; its writes stay in the journal", "err", err)
	case err == nil && was:
		log.Info("a volume is flushed again")
	}
}

// urge makes the flusher begin at once. It takes no lock.
func (v *Volume) urge() {
	select {
	case v.stalled <- struct{}{}:
	default:
	}
	v.urgent.Store(true)
	v.wakeFlusher()
}

func (v *Volume) wakeFlusher() {
	select {
	case v.wake <- struct{}{}:
	default:
	}
}

// due returns the layer that is to be flushed now, or how long to wait.
func (v *Volume) due() (*layer, time.Duration) {
	v.mu.Lock()
	defer v.mu.Unlock()
	const long = time.Hour
	f, l := &v.flush, v.mu.layers[0]
	last := v.log.Last()
	switch {
	case l.upto == 0 && last == f.done:
		f.asleep = true
		return nil, long
	case f.hold != 0 && (l.upto == 0 || l.upto > f.hold):
		return nil, long
	case l.upto == 0:
		idle, age := v.cfg.Clock().Sub(f.written), v.cfg.Clock().Sub(l.began)
		wait := min(idleAfter-idle, maxAge-age)
		if wait > 0 && f.wanted <= f.done && !v.much() && !v.urgent.Swap(false) {
			return nil, wait
		}
		v.cutLocked(last)
	}
	return l, 0
}

// much reports whether there is so much to flush that it is not put off.
func (v *Volume) much() bool {
	return v.memory.used.Load() > flushBytes || v.lag.used.Load() > flushLag || v.cache.dirty.crowded()
}

// flushTo returns when the rows have all records up to lsn, or a flush has found no space.
func (v *Volume) flushTo(ctx context.Context, lsn machine.LSN) error {
	for waited := false; ; waited = true {
		v.mu.Lock()
		done, moved, full := v.flush.done, v.flush.moved, v.flush.full
		v.flush.wanted = max(v.flush.wanted, lsn)
		v.mu.Unlock()
		if done >= lsn {
			return nil
		}
		if waited && full != nil {
			return full
		}
		v.wakeFlusher()
		select {
		case <-moved:
		case <-ctx.Done():
			return ctx.Err()
		case <-v.lost:
			return v.served()
		}
	}
}

// flushed notes that the rows have a layer: in the same moment its writes go from
// memory and the cached rows show them.
func (v *Volume) flushed(l *layer, chunks []machine.ChunkRuns, took time.Duration) {
	defer l.Release()
	v.mu.Lock()
	defer v.mu.Unlock()
	v.showLocked(chunks)
	v.noteIncompleteLocked(l)
	for number := range l.unsure {
		v.forgetLocked(number)
	}
	v.mu.layers = append([]*layer(nil), v.mu.layers[1:]...)
	v.flush.done, v.flush.full = l.upto, nil
	v.flush.count++
	v.flush.took = took
	v.memory.flushed(l.bytes, took)
	v.lag.flushed(l.bytes, took)
	v.lag.give(l.bytes)
	v.log.Flushed(l.upto)
	close(v.flush.moved)
	v.flush.moved = make(chan struct{})
}

// showLocked notes what a flush changed.
func (v *Volume) showLocked(chunks []machine.ChunkRuns) {
	v.flushedLocked(chunks)
	for i := range chunks {
		v.flush.busy[chunks[i].Chunk] = struct{}{}
	}
}
