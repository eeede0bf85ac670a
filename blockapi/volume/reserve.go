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

const (
	// smallBytes is the most that a smallWrite adds.
	smallBytes = 128 << 10
	// replayFactor is how much metadata the replay of a journal is taken to add for each of its
	// bytes. XFS logs only a part of each inode.
	replayFactor = 6
)

// demand is what a write asks of the reserve. All sizes are in bytes.
type demand struct {
	purpose purpose
	growth  int64 // of the pages that it adds to the volume
	// retained grows when snapshots or clones keep pages that the volume has replaced. Only its
	// changes have a meaning. It is known only for data.
	retained int64
	reserve  int64 // the size of the whole reserve
	replay   int64 // to leave for replaying the journal, after a journalWrite
	pods     bool  // they hold the volume
}

func (d *demand) isData() bool { return d.purpose < metadataWrite }

// share is how much the journal and the metadata of one volume may grow. A small reserve
// serves fewer volumes, since a mount alone may take megabytes.
func (d *demand) share() int64 { return max(d.reserve/8, min(d.reserve/2, 128<<20)) }

// dataShare limits each of these for one volume: the growth by small writes, the growth of its
// snapshots, and the data that is not flushed.
func (d *demand) dataShare() int64 { return d.share() / 8 }

// floor is the part of the reserve that the write must leave, however many volumes write.
// Overwrites leave dead pages that only their own volume compacts, so data stops
// early unless the volume has none.
func (d *demand) floor(compacted bool) int64 {
	eighth := d.reserve / 8
	switch {
	case !d.isData() && d.pods:
		return eighth*3/2 + d.replay
	case !d.isData():
		return eighth + d.replay
	case !compacted:
		return max(4*eighth, copyRoom)
	case d.purpose == smallWrite:
		return 3 * eighth
	}
	return 2 * eighth
}

// volumeKey names a volume among all families, and who uses it. Pods restart while nobody watches,
// and may use up any share. So a person who maps the volume afterwards has another, and a lower floor.
type volumeKey struct {
	family store.NS
	branch machine.Branch
	pods   bool
}

// usage is what a volume has taken from the reserve, in bytes.
type usage struct {
	small    int64
	metadata int64 // the journal included
	// journalLimit is the value of metadata above which journal writes are rejected.
	journalLimit int64
	journal      int64 // its growth since the last rejection
	credit       int64 // of metadata that replays may add without coming closer to journalLimit
	retained     int64 // the lowest demand.retained so far
}

// replay returns how much metadata the next mount may have to add.
func (u *usage) replay() int64 { return max(u.credit, replayFactor*u.journal) }

func (u *usage) allows(d *demand) bool {
	switch d.purpose {
	case smallWrite, overwrite:
		fits := d.growth == 0 || u.small+d.growth <= d.dataShare()
		return fits && d.retained-u.retained <= d.dataShare()
	case metadataWrite:
		return d.growth == 0 || u.metadata+d.growth <= d.share()
	case journalWrite:
		return u.metadata+d.growth <= min(u.journalLimit, max(d.share(), u.metadata))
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
		if pods := r.volumes[volumeKey{k.family, k.branch, true}]; pods != nil {
			u.credit = pods.replay()
		}
		r.volumes[k] = u
	}
	u.journalLimit = max(u.journalLimit, d.share()/6)
	if d.purpose == smallWrite || d.purpose == overwrite {
		u.retained = min(u.retained, d.retained)
	}
	return u
}

// allows reports whether a write is within its volume's share, and sets d.replay.
func (r *reserveUsage) allows(k volumeKey, d *demand) bool {
	if d.purpose == bulkWrite {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	u := r.ofLocked(k, d)
	if d.purpose == journalWrite {
		d.replay = replayFactor * u.journal
	}
	return u.allows(d)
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
	case d.purpose == journalWrite:
		u.metadata += d.growth
		u.journal += d.growth
	default:
		u.metadata += d.growth
		replayed := min(d.growth, u.credit)
		u.credit -= replayed
		u.journalLimit += replayed
	}
	return true
}

// rejected notes that a write fails. A failed journal write stops a filesystem whose metadata
// keeps growing, while its share still has room to replay the journal and to delete. The
// next mount gets a sixth of that room.
func (r *reserveUsage) rejected(k volumeKey, d *demand) {
	if d.purpose != journalWrite {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	u := r.ofLocked(k, d)
	u.credit = u.replay()
	u.journal = 0
	if !u.allows(d) {
		reached := max(u.journalLimit, u.metadata)
		u.journalLimit = reached + max(d.share()-reached, 0)/6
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
