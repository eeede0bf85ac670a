package volume

import (
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume/wal"
	"github.com/cairn-storage/cairn/internal/retry"
)

// markDelay is how long a mark waits for more writes to cover, and then for a write to be sent
// with. Without a mark, an [Unowned] reader rejects the bytes of a write; it never returns wrong ones.
const markDelay = 2 * time.Millisecond

// marker tells the journal replicas which writes are on all of them.
func (v *Volume) marker() {
	var marked machine.LSN
	for {
		select {
		case <-v.spread:
		case <-v.ctx.Done():
			return
		}
		if !v.needsMark(marked) {
			continue
		}
		if retry.Sleep(v.ctx, markDelay) != nil {
			return
		}
		marked = v.appendMark()
		if retry.Sleep(v.ctx, markDelay) != nil {
			return
		}
		v.log.Send()
	}
}

// wakeMarker takes no lock.
func (v *Volume) wakeMarker() {
	select {
	case v.spread <- struct{}{}:
	default:
	}
}

// needsMark reports whether a write is spread that neither a mark nor the rows cover. A reader of a
// journal with one replica sees for itself that all have it.
func (v *Volume) needsMark(marked machine.LSN) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return min(v.log.Spread(), v.flush.changed) > max(marked, v.flush.done) && v.log.Replicated()
}

// appendMark appends a mark, unless the rows have made it needless, and returns its LSN.
func (v *Volume) appendMark() machine.LSN {
	v.mu.Lock()
	defer v.mu.Unlock()
	spread := v.log.Spread()
	if min(spread, v.flush.changed) <= v.flush.done {
		return spread
	}
	r := wal.Mark(spread, v.freed)
	defer r.Release()
	v.memory.add(r.Cost())
	_, _ = v.appendLocked(r) // it fails only when the volume ends
	return spread
}
