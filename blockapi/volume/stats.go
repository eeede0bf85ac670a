package volume

import (
	"time"

	"github.com/cairn-storage/cairn/store"
)

// Stats is how a volume does.
type Stats struct {
	Dirty     int64         // bytes of memory that writes take until they are flushed
	Lag       int64         // bytes of the journal that are not flushed, about
	Holders   []uint32      // who keeps the journal now
	Replicas  [][]uint32    // who has the writes that are not flushed, by segment
	Open      [][]uint32    // who may get further writes, by segment
	Flushes   uint64        // since it was opened
	FlushTime time.Duration // of the last one
	Failing   bool          // flushes fail, and are tried again

	// Incomplete are the blobs with missing shards that only the journal refers to.
	Incomplete []store.Placed `json:"-"`
}

// Stats returns the present values.
func (v *Volume) Stats() Stats {
	s := Stats{Dirty: v.memory.used.Load(), Lag: v.lag.used.Load(), Holders: v.log.Holders(), Replicas: v.log.Replicas(), Open: v.log.OpenReplicas()}
	v.mu.Lock()
	defer v.mu.Unlock()
	s.Flushes, s.FlushTime, s.Failing = v.flush.count, v.flush.took, v.flush.failing
	s.Incomplete = v.incompleteLocked()
	return s
}
