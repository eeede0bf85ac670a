package root

import (
	"slices"
	"time"

	pb "github.com/cairn-storage/cairn/proto"
)

const (
	// slowFactor is how many times its peers' median a disk's cost must be for a strike,
	// and slowFloor what it must be anyway: a disk is not bad because others have a cache.
	slowFactor = 10
	slowFloor  = 10 * time.Millisecond
	// Cost is the time for a unit of work: a sync, or workBytes written.
	workBytes = 256 << 10
	// A round judges the disks that synced minSyncs times in it, and have minPeers that did.
	slowRound = time.Minute
	minSyncs  = 10
	minPeers  = 2
	// So many strikes with no good round between them have a disk avoided, and drained.
	avoidStrikes = 3
	drainStrikes = 15
	// probation is when a disk that is avoided, and so has nothing to be judged by, is tried again.
	probation = 5 * time.Minute
)

// outliers finds the disks that are far slower than their peers.
type outliers struct {
	began time.Time // the present round
	disks map[uint32]*record
}

// record is what is remembered of a disk.
type record struct {
	beat    *pb.DiskBeat // when the round began
	strikes int
	struck  time.Time // last
}

// cost returns what work has taken between two beats; 0 if there was too little, or a restart.
func cost(from, to *pb.DiskBeat) time.Duration {
	if from == nil || to.Syncs < from.Syncs+minSyncs || to.BusyUs < from.BusyUs || to.Written < from.Written {
		return 0
	}
	work := to.Syncs - from.Syncs + (to.Written-from.Written)/workBytes
	return time.Duration(to.BusyUs-from.BusyUs) * time.Microsecond / time.Duration(max(work, 1))
}

// judge ends the round if it is due. Peers are of one class. Disks that share a device take
// no part: what one of them waits for is the others.
func (o *outliers) judge(rows []*pb.DiskRow, beat func(*pb.DiskRow) *pb.DiskBeat, now time.Time) {
	if now.Sub(o.began) < slowRound {
		return
	}
	sharing, old := map[uint64]int{}, o.disks
	o.began, o.disks = now, map[uint32]*record{}
	for _, d := range rows {
		sharing[beat(d).GetDevice()]++
	}
	costs, byClass := map[*pb.DiskRow]time.Duration{}, map[uint32][]time.Duration{}
	for _, d := range rows {
		b, r := beat(d), old[d.Id]
		if b.GetDevice() == 0 || sharing[b.Device] > 1 {
			continue
		}
		if r == nil {
			r = &record{}
		}
		if c := cost(r.beat, b); c > 0 {
			costs[d], byClass[d.Class] = c, append(byClass[d.Class], c)
		}
		r.beat, o.disks[d.Id] = b, r
	}
	for _, all := range byClass {
		slices.Sort(all)
	}
	for d, c := range costs {
		switch r, all := o.disks[d.Id], byClass[d.Class]; {
		case len(all) <= minPeers:
		case c >= max(slowFloor, slowFactor*all[len(all)/2]):
			r.strikes, r.struck = r.strikes+1, now
		default:
			r.strikes = 0
		}
	}
}

// with returns the disks that have so many strikes and are not on probation.
func (o *outliers) with(strikes int, now time.Time) (disks []uint32) {
	for id, r := range o.disks {
		if r.strikes >= strikes && now.Sub(r.struck) < probation {
			disks = append(disks, id)
		}
	}
	return disks
}
