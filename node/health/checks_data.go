package health

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

func okRedundancy(v *view) string { return "data: " + v.Data.Margin }

// findRedundancy is about rows that survive less than they were built for.
func findRedundancy(v *view) (out []Condition) {
	lost := v.outlook.unplacedShards()
	for _, p := range v.Data.Policies {
		switch {
		case p.Groups == 0:
		case p.GroupsUnreadable > 0:
			out = append(out, Condition{
				Name: "data-unreadable", Severity: Critical, Affected: []string{p.Code}, Stops: true,
				What: fmt.Sprintf("%s of %s cannot be read: too few of their disks respond", counted(p.GroupsUnreadable, "placement group"), p.Code),
				Next: v.reopenFirst() + "bring back the missing nodes and disks; no data is lost as long as the disks are intact. `cairn restore check` lists the affected data",
			})
		case lost[p.id()] > 0:
			out = append(out, Condition{
				Name: "redundancy-reduced", Severity: Warning, Affected: []string{p.Code},
				What: fmt.Sprintf("%s now: %s; its placement groups lack up to %s, and no disk has taken over", p.Code, p.Margin, counted(lost[p.id()], "shard")),
				Next: "bring back the disks that are marked out, or add nodes or disks in their place; the shards are then rebuilt automatically",
			})
		case p.margin.Below(p.promise), p.GroupsByRedundancy[len(p.GroupsByRedundancy)-1] < p.Groups:
			c := Condition{
				Name: "redundancy-reduced", Severity: Warning, Affected: []string{p.Code},
				What: fmt.Sprintf("%s now: %s; when healthy: %s", p.Code, p.Margin, p.Guarantee),
				Next: "bring back the nodes and disks that are down; after " + downOut + " their shards are rebuilt automatically if a quorum and enough other nodes are left",
			}
			if v.outlook.allServe() {
				c.Next = "wait while the shards are rebuilt or moved; `cairn status` shows the progress and what it waits for"
				if n := len(v.outlook.backlog.uncompared); n > 0 {
					c.Next = fmt.Sprintf("wait until the check of %s for missing shards ends; it follows each start", counted(n, "disk"))
				}
			}
			out = append(out, c)
		}
	}
	return out
}

// unplacedShards returns, by policy, the most slots of a used placement group that are still
// assigned to disks that are marked out or retired.
func (o *Outlook) unplacedShards() map[placement.PolicyID]int {
	most := map[placement.PolicyID]int{}
	counted := o.f.countedDisks()
	for i := range o.f.PGs {
		pg := &o.f.PGs[i]
		if o.topo == nil || pg.State == placement.StateRetired || !o.used(pg) {
			continue
		}
		unplaced := 0
		for _, d := range pg.Holders {
			if !counted.has(d) {
				unplaced++
			}
		}
		most[pg.Policy] = max(most[pg.Policy], unplaced)
	}
	return most
}

// allServe reports whether every disk that is in or draining serves.
func (o *Outlook) allServe() bool {
	return !slices.ContainsFunc(o.topo.Disks(), func(d placement.Disk) bool { return d.Admin.Counted() && !o.serves(d.ID) })
}

// downOut is the usual time until silent disks are given up, in words.
const downOut = "down_out (10 minutes by default)"

func okPromise(v *view) string { return "the standard class survives the loss of a zone" }

func findPromise(v *view) []Condition { return append(findNoZoneTolerance(v), findUnusedArchive(v)...) }

// findUnusedArchive tells of archive disks that no policy writes to.
func findUnusedArchive(v *view) []Condition {
	var idle []string
	v.eachDisk(func(n Node, d Disk) {
		if d.Class == placement.DiskArchive.String() && d.State == placement.DiskIn.String() {
			idle = append(idle, diskName(n, d))
		}
	})
	p, formed := placement.Select(v.Facts.Policies, store.ClassArchive, store.MaxBlob)
	if len(idle) == 0 || !formed || p.Class == store.ClassArchive {
		return nil
	}
	return []Condition{{
		Name: "archive-unused", Severity: Info, Affected: idle,
		What: fmt.Sprintf("%s of the archive class unused: archive data is stored on ordinary disks", counted(len(idle), "disk")),
		Next: "run `cairn apply --reencode`; it uses the archive disks once they span enough zones and nodes to be as safe as the others",
	}}
}

// findNoZoneTolerance tells people whose cluster cannot survive a zone at its best.
func findNoZoneTolerance(v *view) []Condition {
	lost := v.outlook.unplacedShards() // the promise leaves them out
	for _, p := range v.Data.Policies {
		if p.Class != "standard" || p.State != placement.StateOpen.String() || p.promise.Zones() > 0 || lost[p.id()] > 0 {
			continue
		}
		return []Condition{{
			Name: "no-zone-tolerance", Severity: Info, Affected: []string{p.Code},
			What: fmt.Sprintf("the standard class (%s) does not survive the loss of a zone even when the cluster is healthy", p.Code),
			Next: "add nodes so that there are three zones",
		}}
	}
	return nil
}

func okRepairs(v *view) string {
	return fmt.Sprintf("no repairs are running; all %s are on their assigned disks", counted(v.Repairs.GroupsTotal, "placement group"))
}

func findRepairs(v *view) []Condition {
	r := v.Repairs
	if r.SlotsMoving == 0 && r.SlotsLost == 0 {
		return nil
	}
	c := Condition{
		Name: "repairing", Severity: Info, Affected: []string{},
		What: fmt.Sprintf("%d of %d placement groups are in place; %s moving, %d waiting for a disk", r.GroupsDone, r.GroupsTotal, counted(r.SlotsMoving, "shard"), r.SlotsLost),
		Next: "wait; `cairn status` shows the progress",
	}
	if r.SlotsMoving == 0 {
		c.Next = "if nothing moves, no other disk can take the shards: bring their disks back, or add nodes or disks"
	}
	for _, f := range r.Backfills {
		if f.Blocker != "" {
			c.Severity = Warning
			c.What += "; " + f.Blocker
			c.Affected = append(c.Affected, f.Node)
			break
		}
	}
	return []Condition{c}
}

func okDebts(*view) string { return "every blob has all its shards" }

func findDebts(v *view) []Condition { return append(findMissingShards(v), findUnknownBacklogs(v)...) }

func findUnknownBacklogs(v *view) []Condition {
	groups := v.outlook.UnknownBacklogs()
	if len(groups) == 0 {
		return nil
	}
	return []Condition{{
		Name: "debts-unknown", Severity: Warning, Affected: groups,
		What: fmt.Sprintf("the repair backlog of %s could not be read in full, so any blob may lack shards", list(groups)),
		Next: "wait until each group has a leader and a very long backlog has shrunk; bring back the nodes that are down",
	}}
}

func findMissingShards(v *view) []Condition {
	d := v.Debts
	if d.Blobs == 0 {
		return nil
	}
	left := slices.Min(slices.Collect(maps.Keys(d.ByRedundancy)))
	c := Condition{
		Name: "debts", Severity: Warning, Since: d.Oldest, Affected: []string{},
		What: fmt.Sprintf("%s written with shards missing; the least redundant can lose %d more", counted(int(d.Blobs), "blob"), left),
		Next: "no action is needed if the number is falling; otherwise bring back the nodes that are down",
	}
	if d.Reason != "" {
		c.What += ": " + d.Reason
	}
	return []Condition{c}
}

func okDeletes(v *view) string {
	return counted(int(v.Deletes.Waiting), "deleted blob") + " queued for garbage collection"
}

func findDeletes(v *view) []Condition {
	if v.Facts.Cluster.GetCollectionHeld() && !v.Facts.Cluster.GetImporting() {
		what, detail := "the metadata was restored from a backup or recovered with loss", "garbage collection is suspended, so no space is freed"
		if v.Facts.Cluster.GetJobsHeld() {
			what, detail = "the cluster was restored from an off-site backup", "lifecycle rules, replication, events, backups and garbage collection are suspended"
		}
		return []Condition{{
			Name: "collection-held", Severity: Warning, Affected: []string{},
			What: what, detail: detail,
			Next: "check the result with `cairn restore check`, then run `cairn restore accept`",
		}}
	}
	if v.Deletes.Overdue == 0 {
		return nil
	}
	return []Condition{{
		Name: "deletes-wait", Severity: Info, Affected: []string{},
		What: fmt.Sprintf("the space of %s is not freed yet", counted(int(v.Deletes.Overdue), "deleted blob")), detail: "a disk that holds shards does not respond",
		Next: "bring back the nodes that are down",
	}}
}

// maxSkew is what a clock may differ by from the cluster time.
const maxSkew = 500 * time.Millisecond

func okClocks(v *view) string {
	worst := time.Duration(0)
	for _, r := range v.Reports {
		if r.Err == nil {
			worst = max(worst, r.Skew.Abs())
		}
	}
	return fmt.Sprintf("clocks differ by %s at most", worst.Round(time.Millisecond))
}

func findClocks(v *view) (out []Condition) {
	for _, n := range v.allNodes() {
		r := v.Reports[placement.NodeID(n.ID)]
		if !n.Reachable || r.Skew.Abs() <= maxSkew+r.RTT/2 {
			continue
		}
		c := Condition{
			Name: "clock-skew", Severity: Warning, Affected: []string{n.Name},
			What: fmt.Sprintf("the clock of %s differs from the cluster time by %s", n.Name, r.Skew.Round(time.Millisecond)),
			Next: "run a time service on that host (chrony, systemd-timesyncd); until then the node uses the cluster time",
		}
		if r.Skew.Abs() > time.Minute {
			c.Severity = Critical // one more such clock may be a majority
		}
		out = append(out, c)
	}
	return out
}
