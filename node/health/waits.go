package health

import (
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// FillWaits returns what holds up the slots that move.
func (f *Facts) FillWaits() (waits []string) {
	var held []string
	for _, n := range f.Nodes {
		fills := f.ReportOf(n.Id).GetFills()
		if i := slices.IndexFunc(fills, func(r *pb.FillReport) bool { return r.Waits != "" }); i >= 0 {
			waits = append(waits, fmt.Sprintf("node %s is retrying placement group %d after this error: %s", n.Name, fills[i].Pg, f.plainError(fills[i].Waits)))
		}
		if len(fills) > 0 && f.ReportOf(n.Id).GetPace().GetBacksOff() {
			held = append(held, n.Name)
		}
	}
	if len(held) > 0 {
		waits = append(waits, heldBack(held))
	}
	return waits
}

func heldBack(on []string) string {
	return "throttled on " + list(on) + " until the clients' p99 latency returns to normal"
}

// debtWaits says why owed shards are not brought in, or slowly.
func (f *Facts) debtWaits() (waits []string) {
	owed := map[uint32]uint64{}
	for _, g := range f.Groups {
		for disk, n := range f.owedOf(g).GetDebtsByDisk() {
			owed[disk] += n
		}
	}
	var away, held []string
	for _, d := range f.Disks {
		switch {
		case owed[d.Id] == 0:
		case !f.live(d):
			away = append(away, f.diskName(d))
		case f.ReportOf(d.Node).GetPace().GetBacksOff():
			held = append(held, f.diskName(d))
		}
	}
	if len(away) > 0 {
		waits = append(waits, "for "+list(away)+" to return or be replaced by a repair")
	}
	if len(held) > 0 {
		waits = append(waits, heldBack(held))
	}
	return waits
}

func (f *Facts) repairWaits(r Repairs) []string {
	waits := append([]string{}, f.FillWaits()...)
	var away []string
	for _, d := range f.Disks {
		if placement.AdminState(d.Admin).Counted() && !f.live(d) && f.hasSlots(placement.DiskID(d.Id)) {
			away = append(away, f.diskName(d))
		}
	}
	if len(away) > 0 {
		waits = append(waits, "for "+list(away)+" to return or be marked out (a failed disk after one minute; an unreachable one after down_out, limited to one zone and a fifth of the disks)")
	}
	if r.SlotsLost > 0 && r.SlotsMoving == 0 {
		waits = append(waits, "for healthy disks that hold no shard of the same placement groups; if this persists, add or replace disks")
	}
	return waits
}

// hasSlots reports whether any placement group names a disk.
func (f *Facts) hasSlots(d placement.DiskID) bool {
	return slices.ContainsFunc(f.PGs, func(pg placement.PG) bool { return pg.Has(d) })
}

// deleteWaits says why dead blobs still take space.
func (f *Facts) deleteWaits(d Deletes) []string {
	waits := []string{}
	add := func(n uint64, why string) {
		if n > 0 {
			waits = append(waits, counted(int(n), "blob")+" "+why)
		}
	}
	if f.Cluster.GetCollectionHeld() {
		add(d.Waiting+d.Overdue, heldWait)
		return waits
	}
	reads, held := uint64(0), map[uint32]uint64{}
	for _, g := range f.Groups {
		o := f.owedOf(g)
		reads += o.GetReadDeletes()
		for disk, n := range o.GetHeldDeletes() {
			held[disk] += n
		}
	}
	add(d.Waiting-min(reads, d.Waiting), "until 15 minutes after deletion")
	add(reads, "until all reads that started earlier have finished, at most a day")
	for _, disk := range f.Disks {
		add(held[disk.Id], fmt.Sprintf("until disk %d of %s confirms the deletion or is marked out", disk.Id, f.nodeName(disk.Node)))
		d.Overdue -= min(held[disk.Id], d.Overdue)
	}
	add(d.Overdue, "due, until the delete queue is processed, which requires the root Raft group")
	return waits
}
