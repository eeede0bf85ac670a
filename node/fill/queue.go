package fill

import (
	"cmp"
	"math"
	"slices"

	"github.com/cairn-storage/cairn/placement"
)

// incomplete is a slot of a local disk that has to be filled.
type incomplete struct {
	slotKey
	row     *placement.PG
	left    int   // shards that the group can still lose
	since   int64 // when its old disk was given up or began to drain, in ms; else never
	crowded int   // shards that its old zone has more than its new one
}

const never = math.MaxInt64

func byUrgency(a, b incomplete) int {
	return cmp.Or(cmp.Compare(a.left, b.left), cmp.Compare(a.since, b.since), cmp.Compare(b.crowded, a.crowded))
}

// incomplete returns the slots to fill, the most urgent first.
func (f *Filler) incomplete() (slots []incomplete) {
	mine, view := f.cfg.Local.ByID(), f.cfg.Root.View()
	for _, pg := range view.PGs() {
		if pg.Moving() == 0 {
			continue
		}
		left := f.cfg.Root.Left(pg, 0)
		for slot, d := range pg.Holders {
			prev := pg.PrevOf(slot)
			if mine[d] == nil || prev == 0 {
				continue
			}
			s := incomplete{slotKey{pg.ID, slot}, pg, left, never, f.beside(pg, slot, prev) - f.beside(pg, slot, d)}
			if row := view.Disk(prev); placement.AdminState(row.GetAdmin()) != placement.DiskIn {
				s.since = row.GetChangedMs()
			}
			slots = append(slots, s)
		}
	}
	slices.SortStableFunc(slots, byUrgency)
	return slots
}

// beside counts the other slots of a group in the zone of d.
func (f *Filler) beside(pg *placement.PG, slot int, d placement.DiskID) (n int) {
	view := f.cfg.Root.View()
	zone := func(d placement.DiskID) string { return view.Node(placement.NodeID(view.Disk(d).GetNode())).GetZone() }
	for i, other := range pg.Holders {
		if i != slot && zone(other) == zone(d) {
			n++
		}
	}
	return n
}

// runningLocked counts the fills of a disk that another one must make way for; see perDisk.
func (f *Filler) runningLocked(d placement.DiskID, urgent bool) (running int) {
	for _, other := range f.jobs {
		if other.running && other.Disk == d && (other.urgent || !urgent) {
			running++
		}
	}
	return running
}
