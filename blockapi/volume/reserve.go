package volume

import (
	"math"
	"sync"
	"sync/atomic"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// purpose is the reason for which a write may use the reserve of a full cluster.
type purpose uint8

const (
	bulkWrite     purpose = iota // it may not
	smallWrite                   // it adds few pages, and may be the metadata of an unknown filesystem
	overwrite                    // it adds no page
	metadataWrite                // of a known filesystem
	journalWrite                 // likewise
)

// smallBytes is the most that a smallWrite adds.
const smallBytes = 128 << 10

// demand is what a write asks of the reserve. All sizes are in bytes.
type demand struct {
	purpose purpose
	growth  int64 // of the pages that it adds to the volume
	// retained grows when snapshots or clones keep pages that the volume has replaced. Only its
	// changes have a meaning. It is known only for data.
	retained int64
	reserve  int64 // the size of the whole reserve
}

func (d *demand) isData() bool { return d.purpose < metadataWrite }

// share is how much the journal and the metadata of one volume may grow. A small reserve
// serves fewer volumes, since a mount alone may take megabytes.
func (d *demand) share() int64 { return max(d.reserve/16, min(d.reserve/3, 64<<20)) }

// dataShare limits each of these for one volume: the growth by small writes, the growth of its
// snapshots, and the data that is not flushed.
func (d *demand) dataShare() int64 { return d.share() / 4 }

// floor is the part of the reserve that the write must leave, however many volumes write.
// Overwrites leave dead pages that only their own volume compacts, so a write stops
// early unless the volume has none.
func (d *demand) floor(compacted bool) int64 {
	eighth := d.reserve / 8
	switch {
	case d.isData() && !compacted:
		return max(4*eighth, copyRoom)
	case d.purpose == smallWrite:
		return 3 * eighth
	case d.purpose == overwrite, !compacted:
		return 2 * eighth
	}
	return eighth
}

// volumeKey names a volume among all families.
type volumeKey struct {
	family store.NS
	branch machine.Branch
}

// usage is what a volume has taken from the reserve, in bytes.
type usage struct {
	small    int64
	metadata int64 // the journal included
	// journalLimit is the value of metadata above which journal writes are rejected.
	journalLimit int64
	retained     int64 // the lowest demand.retained so far
}

func (u *usage) allows(d *demand) bool {
	switch d.purpose {
	case smallWrite, overwrite:
		fits := d.growth == 0 || u.small+d.growth <= d.dataShare()
		return fits && d.retained-u.retained <= d.dataShare()
	case metadataWrite:
		return d.growth == 0 || u.metadata+d.growth <= d.share()
	case journalWrite:
		return u.metadata+d.growth <= u.journalLimit
	}
	return false
}

// reserveUsage counts what the volumes of a process have taken from the reserve since the cluster
// last had room. It outlives their connections and their closing, so reconnecting gains nothing.
type reserveUsage struct {
	inUse atomic.Bool // volumes is not empty

	mu      sync.Mutex
	volumes map[volumeKey]*usage
}

// ofLocked returns the usage of a volume, brought up to date with a demand.
func (r *reserveUsage) ofLocked(k volumeKey, d *demand) *usage {
	if !r.inUse.Swap(true) {
		r.volumes = make(map[volumeKey]*usage)
	}
	u := r.volumes[k]
	if u == nil {
		u = &usage{retained: math.MaxInt64}
		r.volumes[k] = u
	}
	u.journalLimit = max(u.journalLimit, d.share()/4)
	if d.purpose == smallWrite || d.purpose == overwrite {
		u.retained = min(u.retained, d.retained)
	}
	return u
}

// allows reports whether a write is within its volume's share.
func (r *reserveUsage) allows(k volumeKey, d *demand) bool {
	if d.purpose == bulkWrite {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.ofLocked(k, d).allows(d)
}

// take counts a write if it is within its volume's share, and reports whether it is.
func (r *reserveUsage) take(k volumeKey, d *demand) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	u := r.ofLocked(k, d)
	switch {
	case !u.allows(d):
		return false
	case d.isData():
		u.small += d.growth
	default:
		u.metadata += d.growth
	}
	return true
}

// rejected notes that a write fails. A failed journal write stops a filesystem whose metadata
// keeps growing, while its share still has room to replay the journal and to delete. The
// next mount gets half of that room.
func (r *reserveUsage) rejected(k volumeKey, d *demand) {
	if d.purpose != journalWrite {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	u := r.ofLocked(k, d)
	if !u.allows(d) {
		reached := max(u.journalLimit, u.metadata)
		u.journalLimit = reached + max(d.share()-reached, 0)/2
	}
}

// reset forgets all usage. Call it when the cluster has room, and so the reserve is whole again.
func (r *reserveUsage) reset() {
	if !r.inUse.Load() {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.inUse.Store(false)
	r.volumes = nil
}
