package health

import (
	"cmp"
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Topology is the rows as the placement rules see them.
func (f *Facts) Topology() (*placement.Topology, error) {
	return root.TopologyOf(slices.Concat(f.Nodes, f.Removed), f.Disks)
}

// used selects the rows that a margin is about: those that hold shards, or may do
// so for all that is known, and those that the standard class writes to next.
func (f *Facts) used() func(*placement.PG) bool {
	var holds idSet[placement.PGID]
	reports := map[*pb.ReportReply]bool{}
	heard := map[placement.DiskID]bool{}
	for _, d := range f.Disks {
		if r := f.ReportOf(d.Node); r != nil && f.stall(d.Node, d.Id) == nil {
			heard[placement.DiskID(d.Id)] = f.Beats[placement.DiskID(d.Id)] != nil || f.LiveAge > staleAfter
			reports[r] = true
		}
	}
	for r := range reports {
		for _, pg := range r.UsedPgs {
			holds.add(placement.PGID(pg))
		}
	}
	standard := map[placement.PolicyID]bool{}
	for _, p := range f.Policies {
		standard[p.ID] = p.Class == store.ClassStandard && p.State == placement.StateOpen
	}
	return func(pg *placement.PG) bool {
		mayHold := pg.Class != placement.PGFallback || slices.Contains(f.Cluster.GetUsedFallbacks(), uint32(pg.ID))
		return holds.has(pg.ID) || standard[pg.Policy] && pg.Class == placement.PGNormal || mayHold && !vouched(pg, heard)
	}
}

func policyOf(topo *placement.Topology, p placement.Policy, h placement.Health) Policy {
	zones := h.Margin.Zones()
	out := Policy{
		PlacementPolicy: client.PlacementPolicy{
			ID: uint16(p.ID), Code: p.Code(), Class: p.Class.String(), Zone: p.Zone, Label: p.Label, State: p.State.String(), Overhead: p.Overhead(),
			Margin: h.Margin.String(), SurvivesZones: zones, SurvivesNodes: max(h.Margin.After[zones], 0),
			Groups: h.Rows, GroupsByRedundancy: h.Left, GroupsMoving: h.Moving, GroupsUnreadable: h.Unreadable, WorstGroups: []uint32{},
		},
		margin: h.Margin, promise: h.Margin,
	}
	if h.Rows == 0 {
		out.SurvivesZones, out.SurvivesNodes = 0, 0
	}
	if promise, err := placement.Promise(topo, p); err == nil {
		out.promise = promise
	}
	out.Guarantee = out.promise.String()
	for _, pg := range h.Worst {
		out.WorstGroups = append(out.WorstGroups, uint32(pg))
	}
	return out
}

// space adds up the disks that are in.
func (f *Facts) space(policies []Policy) Space {
	s := Space{Overhead: 1}
	for _, row := range f.Disks {
		if !placement.AdminState(row.Admin).Counted() {
			continue
		}
		s.Raw += row.Bytes
		s.Used += f.usedOn(row)
		if b := f.Beats[placement.DiskID(row.Id)]; b != nil {
			s.Free += b.Free
			s.Fullest = max(s.Fullest, share(row, b))
		}
	}
	f.countFilesystemsOnce(&s)
	for _, p := range policies { // the erasure code of the standard class, or its only one
		if p.Class == "standard" && p.State == placement.StateOpen.String() && (s.Overhead == 1 || p.Overhead < s.Overhead) {
			s.Overhead = p.Overhead
		}
	}
	s.Usable = f.writable()
	s.UsableTotal = s.Usable + uint64(float64(s.Used)/s.Overhead)
	return s
}

// share is how much of a disk is used.
func share(row *pb.DiskRow, b *pb.DiskBeat) float64 {
	if row.Bytes == 0 {
		return 0
	}
	return 1 - min(float64(b.Free)/float64(row.Bytes), 1)
}

// countedDisks returns the disks that are neither out nor retired.
func (f *Facts) countedDisks() (counted idSet[placement.DiskID]) {
	for _, d := range f.Disks {
		if placement.AdminState(d.Admin).Counted() {
			counted.add(placement.DiskID(d.Id))
		}
	}
	return counted
}

// repairs tells of the rows that are not where they should be.
func (f *Facts) repairs() Repairs {
	r := Repairs{GroupsTotal: len(f.PGs), Backfills: []Fill{}}
	counted := f.countedDisks()
	sizes, toBegin := sync.OnceValue(f.SlotBytes), int64(0)
	for i := range f.PGs {
		pg := &f.PGs[i]
		lost := 0
		for _, d := range pg.Holders {
			if !counted.has(d) {
				lost++
				toBegin += sizes()[pg.ID]
			}
		}
		r.SlotsLost += lost
		r.SlotsMoving += pg.Moving()
		if lost == 0 && pg.Moving() == 0 {
			r.GroupsDone++
		}
	}
	for _, n := range f.Nodes {
		for _, p := range f.ReportOf(n.Id).GetFills() {
			r.CopiedBytes += p.Bytes
			r.Backfills = append(r.Backfills, Fill{
				Group: p.Pg, Slot: p.Slot, Node: n.Name, Disk: p.Disk, Examined: p.Blobs, Copied: p.Copied,
				CopiedBytes: p.Bytes, Blocker: f.plainError(p.Waits), Started: *cmp.Or(timeOfMs(p.StartedMs), &f.Now),
			})
		}
	}
	r.Pace, r.Blockers = f.Pace(r.SlotsLost, toBegin), f.repairWaits(r)
	blocked := len(r.Backfills) > 0 && !slices.ContainsFunc(r.Backfills, func(b Fill) bool { return b.Blocker == "" })
	if blocked || r.SlotsMoving == 0 {
		r.Pace.Remaining = nil // earlier rates say nothing about how long a repair is held up
	}
	if told := f.Reencoding(); told != nil && r.SlotsMoving == 0 {
		r.Blockers = slices.DeleteFunc(r.Blockers, func(w string) bool { return slices.Contains(told.Blockers, w) })
	}
	return r
}
