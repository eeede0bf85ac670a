package disk

import (
	"sync/atomic"
	"time"

	"cairn/store"
)

// reservePercent of the capacity is kept back from writes, for the index, for
// deletes and for compaction.
const reservePercent = 5

// counters are the figures of a disk since it was opened, and how many shards it
// holds.
type counters struct {
	shards                atomic.Int64
	fsyncs, written, read atomic.Int64
	busy                  atomic.Int64  // nanoseconds
	journal               atomic.Int64  // bytes that the journal occupies
	findings              atomic.Uint32 // the number of the newest
}

// room is the space of a disk at one moment: the filesystem's, or what is left
// of the configured capacity if that is less.
type room struct {
	capacity, free int64
	err            error
}

func (d *Disk) measure() (r room) {
	r.capacity, r.free, r.err = d.vol.fs.Space()
	if limit := d.opts.Capacity; limit > 0 {
		used, _, _ := d.segs.usage()
		r.capacity, r.free = limit, min(r.free, limit-used-d.count.journal.Load())
	}
	return r
}

// check refuses writes that would eat into the reserve. Compaction, which frees
// more than it writes, may use it.
func (r room) check(need int64, compaction bool) error {
	reserve := r.capacity * reservePercent / 100
	if compaction {
		reserve = 0
	}
	if r.err == nil && r.free-need < reserve {
		return noSpace(nil)
	}
	return r.err
}

func noSpace(cause error) *store.Error {
	return &store.Error{Op: "write to disk", Kind: store.KindNoSpace, Err: cause,
		Hint: "add disks, or delete something: deletes still work"}
}

// Stats describes a disk at one moment.
type Stats struct {
	Capacity, Free int64 // bytes; Free includes the reserve
	Used, Live     int64 // bytes of the segments, and those that hold shards
	Shards, Bad    int64
	Segments       int

	// Since the disk was opened:
	Fsyncs       int64         // of segments
	BytesWritten int64         // to segments
	Busy         time.Duration // writing and syncing those
	BytesRead    int64         // by readers
	Recovered    bool          // it had not been closed in order
	Rebuilt      bool          // its index was damaged and made anew from the segments
}

// Dead returns the bytes that hold no shard and come back when their segments are compacted.
func (s Stats) Dead() int64 { return max(s.Used-s.Live-int64(s.Segments)*segmentHeader, 0) }

// Full reports whether the disk is so near its reserve that the next shard may
// be refused.
func (s Stats) Full() bool {
	next := min(MaxShard, s.Capacity/100)
	return s.Free-next < s.Capacity*reservePercent/100
}

// Stats returns the current figures.
func (d *Disk) Stats() (Stats, error) {
	if err := d.begin(); err != nil {
		return Stats{}, err
	}
	defer d.end()
	r := d.measure()
	used, live, segments := d.segs.usage()
	return Stats{
		Capacity: r.capacity, Free: r.free, Used: used, Live: live, Segments: segments,
		Shards: d.count.shards.Load(), Bad: d.bad.len(),
		Fsyncs: d.count.fsyncs.Load(), BytesWritten: d.count.written.Load(), BytesRead: d.count.read.Load(),
		Recovered: d.recovered, Rebuilt: d.rebuilt, Busy: time.Duration(d.count.busy.Load()),
	}, r.err
}
