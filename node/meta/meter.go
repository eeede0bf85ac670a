package meta

import (
	"bytes"
	"slices"
	"sync"
	"time"

	pb "github.com/cairn-storage/cairn/proto"
)

const (
	// Intervals is the number of surveys that make a window of the load.
	Intervals = 6
	// quietWindows is for how many windows a range must have had few writes to be quiet.
	quietWindows = 10
	// sampledKeys is how many keys of an interval's writes a leader keeps for a range, at least.
	sampledKeys = 32
)

// meter is what a leader knows of the size and the load of its ranges. It begins anew for each
// leader, and for a range that changes.
type meter struct {
	ranges sync.Map // *usage, by *rangeRow

	surveying sync.Mutex
	term      uint64 // in which the ranges were watched
	dormant   dormant
}

type usage struct {
	mu     sync.Mutex
	since  time.Time // the interval began
	writes int       // in it
	keys   [][]byte  // of every stride-th of them
	stride int

	rates  []float64 // of the last intervals
	calm   int       // intervals in a row with few writes
	median []byte    // of the last interval's keys
	byLoad []byte    // the median before it, if that still halves the keys

	measured bool
	bytes    int64
	bySize   []byte
	changed  int64 // about how many bytes were written or deleted since the measurement
}

func (m *meter) of(r *rangeRow) *usage {
	u, ok := m.ranges.Load(r)
	if !ok {
		u, _ = m.ranges.LoadOrStore(r, &usage{since: time.Now(), stride: 1})
	}
	return u.(*usage)
}

// wrote counts a command of n bytes. r may be nil.
func (m *meter) wrote(r *rangeRow, key []byte, n int) {
	const leastChange = 256 // a small command may delete a large row
	if r == nil {
		return
	}
	u := m.of(r)
	u.mu.Lock()
	defer u.mu.Unlock()
	u.changed += int64(max(n, leastChange))
	u.writes++
	if u.writes%u.stride != 0 {
		return
	}
	u.keys = append(u.keys, bytes.Clone(key))
	if len(u.keys) == 2*sampledKeys {
		for i := range sampledKeys {
			u.keys[i] = u.keys[2*i+1]
		}
		u.keys, u.stride = u.keys[:sampledKeys], 2*u.stride
	}
}

// endInterval computes the interval's rate, and a key that halves the writes. It has none if they
// go to few keys, or to ever new ones in ascending order: then a split would not share the load.
func (u *usage) endInterval(quietWrites float64) {
	u.mu.Lock()
	defer u.mu.Unlock()
	const shortest = 100 * time.Millisecond // a shorter one would exaggerate a burst
	rate := float64(u.writes) / max(time.Since(u.since), shortest).Seconds()
	u.rates = append(u.rates[max(len(u.rates)+1-Intervals, 0):], rate)
	u.calm++
	if rate >= quietWrites {
		u.calm = 0
	}
	slices.SortFunc(u.keys, bytes.Compare)
	below, _ := slices.BinarySearchFunc(u.keys, u.median, bytes.Compare)
	u.byLoad = nil
	if 5*below > len(u.keys) && 5*below < 4*len(u.keys) {
		u.byLoad = u.median
	}
	u.median = nil
	if len(u.keys) >= sampledKeys/4 {
		u.median = u.keys[len(u.keys)/2]
	}
	u.since = time.Now()
	u.writes = 0
	u.keys = nil
	u.stride = 1
}

// stale reports whether the size should be measured.
func (u *usage) stale() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return !u.measured || u.changed > u.bytes/8
}

func (u *usage) hasSize() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.measured
}

func (u *usage) setSize(bytes int64, median []byte) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.measured = true
	u.bytes = bytes
	u.bySize = median
	u.changed = 0
}

func (u *usage) report(r *rangeRow) (load *pb.RangeLoad, measured bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	load = &pb.RangeLoad{
		Ns: uint64(r.ns), Start: r.start, End: r.end, Bytes: u.bytes, BySize: u.bySize, ByLoad: u.byLoad,
		Settled: len(u.rates) == Intervals && u.measured, Quiet: u.calm >= quietWindows*Intervals && u.measured,
	}
	for _, rate := range u.rates {
		load.Writes += rate / float64(len(u.rates))
	}
	if load.Settled {
		load.Sustained = slices.Min(u.rates)
	}
	return load, u.measured
}
