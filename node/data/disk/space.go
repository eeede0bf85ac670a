package disk

import (
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/store"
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
	fsFree, floor  int64 // free in the filesystem, and how much of that is the metadata's
	err            error
}

func (d *Disk) measure() (r room) {
	r.capacity, r.free, r.err = d.vol.fs.Space()
	r.fsFree, r.floor = r.free, d.shortage.floor.Load()
	if limit := d.opts.Capacity; limit > 0 {
		used, _, _ := d.segs.usage()
		r.capacity, r.free = limit, min(r.free, limit-used-d.count.journal.Load())
	}
	return r
}

// priority says how far a write may go into the reserve.
type priority uint8

const (
	ordinary   priority = iota // not at all
	privileged                 // down to privilegedPercent; see [capacity.WithReserve]
	freeing                    // all the way: it frees more than it writes
)

// privilegedPercent of the capacity is room enough to compact any segment.
const privilegedPercent = 3

// check refuses writes that would eat into the reserve further than they may.
func (r room) check(need int64, p priority) error {
	var reserve, floor int64
	switch p {
	case ordinary:
		reserve, floor = r.capacity*reservePercent/100, r.clientFloor()
	case privileged:
		reserve, floor = r.capacity*privilegedPercent/100, r.floor/2
	}
	if r.err == nil && (r.free-need < reserve || r.fsFree-need < floor) {
		return noSpace(nil)
	}
	return r.err
}

// clientFloor is what ordinary writes leave free in the filesystem.
func (r room) clientFloor() int64 { return r.floor + r.floor/2 }

// nextShard is the room that a disk needs beyond its reserve to be offered shards.
func nextShard(capacity int64) int64 { return min(MaxShard, capacity/100) }

func noSpace(cause error) *store.Error {
	return &store.Error{Op: "write to disk", Kind: store.KindNoSpace, Err: cause,
		Hint: "add disks or delete data; deletes still work"}
}

// Stats describes a disk at one moment.
type Stats struct {
	Capacity, Free int64 // bytes; Free includes the reserve
	Used, Live     int64 // bytes of the segments, and those that hold shards
	Shards, Bad    int64
	Segments       int
	AtFloor        bool // the rest of the filesystem is left to the metadata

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
	return s.AtFloor || s.Free-nextShard(s.Capacity) < s.Capacity*reservePercent/100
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
		AtFloor: r.floor > 0 && r.fsFree-nextShard(r.capacity) < r.clientFloor(),
		Shards:  d.count.shards.Load(), Bad: d.bad.len(),
		Fsyncs: d.count.fsyncs.Load(), BytesWritten: d.count.written.Load(), BytesRead: d.count.read.Load(),
		Recovered: d.recovered, Rebuilt: d.rebuilt, Busy: time.Duration(d.count.busy.Load()),
	}, r.err
}
