package health

import (
	"slices"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// findUnusedDisks reports the working disks that new data does not reach.
func findUnusedDisks(v *view) (out []Condition) {
	if !v.Facts.Cluster.GetFormed() {
		return nil
	}
	used := v.disksForNewData()
	refilled := root.Refilled(v.Facts.Nodes, v.Facts.Disks, v.Plan)
	// Without a policy of their class, archive disks have a condition of their own.
	archives := slices.ContainsFunc(v.Facts.Policies, func(p placement.Policy) bool { return p.Class == store.ClassArchive })
	var due, forgotten []string
	v.eachDisk(func(n Node, d Disk) {
		id := placement.DiskID(d.ID)
		switch {
		case used[id] || d.State != placement.DiskIn.String() || d.Health != data.Healthy.String():
		case d.Class == placement.DiskArchive.String() && !archives:
		case root.Leaves(v.Plan, placement.NodeID(n.ID), id):
		case v.Plan != nil && v.Plan.DoneMs == 0, slices.Contains(refilled, id):
			due = append(due, diskName(n, d))
		default:
			forgotten = append(forgotten, diskName(n, d))
		}
	})
	if len(forgotten) > 0 {
		out = append(out, unusedDisks(forgotten, Warning,
			"run `cairn apply`; if `cairn plan` moves nothing there, the erasure codes do not reach that zone: see `cairn plan --reencode`"))
	}
	if len(due) > 0 {
		out = append(out, unusedDisks(due, Info,
			"data moves there by itself once all other disks respond or are marked out, and repairs have begun; if it does not, see `cairn plan`"))
	}
	return out
}

func unusedDisks(names []string, severity Severity, next string) Condition {
	return Condition{
		Name: "disk-unused", Severity: severity, Later: true, Affected: names, Next: next,
		What: list(names) + byCount(len(names), " gets", " get") + " no data",
	}
}

// disksForNewData returns the disks of the placement groups that take writes while all is well.
func (f *Facts) disksForNewData() map[placement.DiskID]bool {
	used := map[placement.DiskID]bool{}
	for i := range f.PGs {
		pg := &f.PGs[i]
		if pg.Class != placement.PGNormal || pg.State == placement.StateRetired {
			continue
		}
		for _, d := range pg.Holders {
			used[d] = true
		}
	}
	return used
}
