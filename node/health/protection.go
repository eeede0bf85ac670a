package health

import (
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Electorate returns the choice of voters that the planner makes among the nodes that respond.
func (f *Facts) Electorate(plan *pb.PlanRow) *root.Electorate {
	e := &root.Electorate{
		Nodes: f.Nodes, Plan: plan,
		Up: func(node uint32) bool { return f.answers(placement.NodeID(node)) }, Gone: func(uint32) bool { return false },
	}
	e.Count(f.Groups...)
	return e
}

// VotersByZone counts voters by their zones.
func (f *Facts) VotersByZone(voters []uint32) map[string]int {
	perZone := map[string]int{}
	for _, node := range voters {
		perZone[f.zoneOf(node)]++
	}
	return perZone
}

// VoterMargin returns which losses leave need of the voters.
func (f *Facts) VoterMargin(voters []uint32, need int) placement.Margin {
	return placement.VoterMargin(f.VotersByZone(voters), need)
}

func okProtection(*view) string {
	return "data and metadata are as well protected as the hardware allows"
}

func findProtection(v *view) []Condition {
	return slices.Concat(findFewVoters(v), findNarrowCodes(v), findOutgrownWide(v), findBrokenMirror(v), findHeldCollection(v))
}

func findHeldCollection(v *view) (out []Condition) {
	for _, n := range v.Nodes {
		if why := v.ReportOf(n.Id).GetCollectionHeld(); why != "" {
			out = append(out, Condition{
				Name: "collection-paused", Severity: Warning, Later: true, Affected: []string{n.Name},
				What: fmt.Sprintf("node %s keeps data that is no longer referenced: %s", n.Name, why),
				Next: "mount the disk; if it is lost, run `cairn disk replace` or `cairn apply --drain`",
			})
		}
	}
	return out
}

func findBrokenMirror(v *view) (out []Condition) {
	for _, n := range v.Nodes {
		problem := v.ReportOf(n.Id).GetMirrorProblem()
		if problem != "" && v.Metadata.reads.Disks == 0 {
			out = append(out, Condition{
				Name: "metadata-on-one-device", Severity: Warning, Affected: []string{n.Name},
				What: fmt.Sprintf("the only copy of the metadata is in the directory of %s", n.Name), detail: problem,
				Next: "bring back or replace the disk, or free space on it; the mirror is then rebuilt automatically",
			})
		}
	}
	return out
}

// findFewVoters is about Raft groups whose voters are not yet the best that the nodes allow.
func findFewVoters(v *view) []Condition {
	var names []string
	e := v.Electorate(v.Plan)
	for i, g := range v.Metadata.Groups {
		if g.leader != nil && len(root.Without(e.Best(v.Facts.Groups[i], g.voters), g.voters)) > 0 {
			names = append(names, g.Name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []Condition{{
		Name: "voters-changing", Severity: Warning, Affected: names,
		What: fmt.Sprintf("the nodes allow better voters for %s than they have", counted(len(names), "Raft group")), detail: list(names),
		Next: "wait while the new voters copy the metadata; if this lasts, check their logs and the space in their directories",
	}}
}

// findNarrowCodes is about a cluster that has outgrown the codes that it began with.
func findNarrowCodes(v *view) []Condition {
	current, formed := placement.Select(v.Facts.Policies, store.ClassStandard, store.MaxBlob)
	i := slices.IndexFunc(v.Data.Policies, func(p Policy) bool { return p.id() == current.ID })
	if !formed || i < 0 || v.Data.Policies[i].promise.After[1] > 0 {
		return nil
	}
	topo, err := v.Topology()
	if err != nil {
		return nil
	}
	serves := v.Serves(nil)
	topo, err = topo.Edit(func(_ *placement.Node, d *placement.Disk) {
		if !serves(d.ID) {
			d.Admin = placement.DiskOut
		}
	})
	if err != nil {
		return nil
	}
	widened, err := placement.Widen(topo, v.Facts.Policies)
	if err != nil {
		return nil
	}
	wider, ok := placement.Select(widened.Added, store.ClassStandard, store.MaxBlob)
	possible, err := placement.Promise(topo, wider)
	if now := v.Data.Policies[i]; ok && err == nil && now.promise.Below(possible) {
		return []Condition{{
			Name: "protection-below-hardware", Severity: Warning, Later: true, Affected: []string{now.Code},
			What: fmt.Sprintf("data uses %s (%s), but the hardware allows %s (%s)", now.Code, now.Guarantee, wider.Code(), possible),
			Next: "run `cairn plan --reencode`, then `cairn apply --reencode`",
		}}
	}
	if copies, ok := placement.Select(widened.Added, store.ClassStandard, 1); ok && len(widened.Successors) == 0 && v.outlook.needsEveryDisk() {
		return []Condition{{
			Name: "protection-below-hardware", Severity: Warning, Later: true, Affected: []string{current.Code()},
			What:   "writes stop if a disk is lost",
			detail: fmt.Sprintf("%s needs every disk, and there is no policy of %s to stand in", current.Code(), copies.Code()),
			Next:   "run `cairn apply --reencode`; it adds that policy and moves no data",
		}}
	}
	return nil
}

// findOutgrownWide is about a wide class that has kept the code of a smaller cluster.
func findOutgrownWide(v *view) []Condition {
	wide, _ := placement.Select(v.Facts.Policies, store.ClassWide, store.MaxBlob)
	standard, _ := placement.Select(v.Facts.Policies, store.ClassStandard, store.MaxBlob)
	if wide.Class != store.ClassWide || wide.Level >= standard.Level {
		return nil
	}
	return []Condition{{
		Name: "protection-below-hardware", Severity: Warning, Later: true, Affected: []string{wide.Code()},
		What: fmt.Sprintf("the wide class uses %s, which is made for the loss of a %s; the standard class is made for the loss of a %s", wide.Code(), wide.Level, standard.Level),
		Next: "run `cairn plan --reencode`, then `cairn apply --reencode`",
	}}
}

// A backup is recent for backupValid, or for two of its intervals if that is longer. A new
// cluster has as long to take its first.
const backupValid = 48 * time.Hour

func okBackup(v *view) string {
	return fmt.Sprintf("the last metadata backup is %s old", Rough(seconds(v.Now.Sub(time.UnixMilli(v.Facts.Cluster.GetBackup().GetTakenMs())))))
}

func findBackup(v *view) []Condition {
	last := v.Facts.Cluster.GetBackup()
	c := Condition{
		Name: "no-recent-backup", Severity: Warning, Later: true, Affected: []string{}, Since: timeOfMs(last.GetTakenMs()),
		Next: "set backup.target in the nodes' configuration, or run `cairn backup DIR`; see docs/operate/backup.md",
	}
	switch {
	case last.GetError() != "":
		c.Name = "backup-failed"
		c.What, c.detail = "the scheduled metadata backup failed", v.plainError(last.Error)
		c.Next = "check backup.target and its credentials; the backup is retried automatically"
	case c.Since == nil:
		c.What = "no metadata backup is on record"
		if !slices.ContainsFunc(v.Disks, func(d *pb.DiskRow) bool {
			return d.ChangedMs != 0 && v.Now.Sub(time.UnixMilli(d.ChangedMs)) > backupValid
		}) {
			c.Severity = Info // the cluster is new
		}
	case v.Now.Sub(*c.Since) > max(backupValid, 2*time.Duration(last.IntervalMs)*time.Millisecond):
		c.What = fmt.Sprintf("the last metadata backup is %s old", Rough(seconds(v.Now.Sub(*c.Since))))
	default:
		return nil
	}
	return []Condition{c}
}
