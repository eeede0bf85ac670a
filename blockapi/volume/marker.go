package volume

import (
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume/wal"
	"github.com/cairn-storage/cairn/internal/retry"
)

// Marks tell the journal replicas which writes are on all of them. Without a mark, an [Unowned]
// reader rejects the bytes of a write; it never returns wrong ones. A mark usually travels with the
// next write, because that write would have to wait for a call with the mark alone.

const (
	// markDelay is how long a mark waits for the next write.
	markDelay = 2 * time.Millisecond
	// busyMarkDelay is the same while a write is in flight. It is far more than a round trip, or each
	// mark would delay a write, and so cause the next.
	busyMarkDelay = time.Second
)

// marker sends the marks that no write has taken along.
func (v *Volume) marker() {
	for {
		select {
		case <-v.spread:
		case <-v.ctx.Done():
			return
		}
		spread := v.log.Spread()
		for waited := time.Duration(0); v.lacksMark(spread); waited += markDelay {
			acked := v.log.Acked()
			if retry.Sleep(v.ctx, markDelay) != nil {
				return
			}
			idle := v.log.Last() == acked // for all of the pause
			if idle || waited >= busyMarkDelay {
				v.sendMark()
				break
			}
		}
		// A busy volume wakes the marker for every write.
		if retry.Sleep(v.ctx, markDelay) != nil {
			return
		}
	}
}

// wakeMarker takes no lock.
func (v *Volume) wakeMarker() {
	select {
	case v.spread <- struct{}{}:
	default:
	}
}

func (v *Volume) lacksMark(spread machine.LSN) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.lacksMarkLocked(spread)
}

// lacksMarkLocked reports whether neither a mark nor the rows cover the writes up to spread. A reader
// of a journal with one replica sees for itself that all have them.
func (v *Volume) lacksMarkLocked(spread machine.LSN) bool {
	return min(spread, v.flush.changed) > max(v.flush.marked, v.flush.done) && !v.flush.closing && v.log.Replicated()
}

func (v *Volume) sendMark() {
	v.mu.Lock()
	v.markLocked()
	v.mu.Unlock()
	v.log.Send()
}

// markLocked appends a mark if one is lacking.
func (v *Volume) markLocked() {
	spread := v.log.Spread()
	if !v.lacksMarkLocked(spread) {
		return
	}
	r := wal.Mark(spread, v.freed)
	defer r.Release()
	v.memory.add(r.Cost())
	_, err := v.log.Append(r)
	if err == nil { // otherwise the log has ended
		v.insertLocked(r)
		v.flush.marked = spread
	}
}
