package health

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// healthWord names what a node says of its disk.
func healthWord(h uint32) string { return data.Health(min(h, 255)).String() }

// counts reports whether the shards on a disk count: after a failed sync it
// cannot be vouched for.
func counts(h uint32) bool { return data.Health(min(h, 255)) < data.Failed }

// fullAt is the share used from which a disk is worth a warning; at its reserve
// (5 %) it takes no more.
const fullAt = 0.85

func (s *Status) eachDisk(f func(n Node, d Disk)) {
	for _, n := range s.allNodes() {
		for _, d := range n.Disks {
			f(n, d)
		}
	}
}

func diskName(n Node, d Disk) string { return fmt.Sprintf("disk %d of %s", d.ID, n.Name) }

func failedDiskAdvice(node, path string) string {
	return fmt.Sprintf("keep its data: `cairn disk reopen %s %s` verifies its shards and uses the good ones; "+
		"if the device is broken, mount an empty disk in its place and run `cairn disk replace`", node, cmp.Or(path, "PATH"))
}

// reopenFirst begins the advice for data that cannot be read or written while disks have failed.
func (s *Status) reopenFirst() string {
	var failed []string
	s.eachDisk(func(n Node, d Disk) {
		if d.Health == data.Failed.String() {
			failed = append(failed, diskName(n, d))
		}
	})
	if len(failed) == 0 {
		return ""
	}
	return fmt.Sprintf("first try `cairn disk reopen` for %s, whose data may be intact; ", list(failed))
}

func okDisks(v *view) string { return counted(len(v.Facts.Disks), "disk") + ", none failed" }

func findDisks(v *view) (out []Condition) {
	out = findMissingPaths(v)
	v.eachDisk(func(n Node, d Disk) {
		c := Condition{Severity: Warning, Affected: []string{diskName(n, d)}}
		switch {
		case d.Reason == root.SlowReason:
			c.Name, c.Since, c.Later = "disk-slow", d.Since, true
			c.What, c.detail = diskName(n, d)+" is being drained", d.Reason
			c.Next = "replace it when `cairn plan status` reports that it is safe to switch off"
		case v.drained(n, d):
			return
		case d.Released && d.Health != "unknown": // otherwise its drain was canceled, and it is missing
			out = slices.DeleteFunc(out, func(told Condition) bool { return slices.Equal(told.Affected, c.Affected) })
			c = releasedFault(n, d)
		case d.Health == data.Failed.String():
			c.Name, c.Severity = "disk-failed", Critical
			c.What, c.detail = diskName(n, d)+" has failed", d.Reason
			c.Next = failedDiskAdvice(n.Name, d.Path)
		case d.State == placement.DiskOut.String():
			c.Name, c.Since = "disk-out", d.Since
			c.What, c.detail = diskName(n, d)+" is marked out", d.Reason+"; its shards are rebuilt as far as other disks can take them"
			c.Next = "bring the node back, or let the repair finish; see `cairn status`"
			if d.Health == hungWord {
				c.Next = "it is taken in again when it completes writes; keep it until the repair has finished"
			}
			if d.Reason == root.RemovedReason {
				c.Next = "keep the disk until the repair has finished; to use it again, mount it on any node and run `cairn disk reopen NODE PATH`"
			}
		case d.State == placement.DiskDraining.String():
			c.Name, c.Severity, c.Since = "disk-draining", Info, d.Since
			c.What, c.Next = diskName(n, d)+" is draining", "`cairn plan status` reports when it is safe to remove"
		case d.State == placement.DiskIn.String() && n.State == "up" && d.Health == "unknown":
			if slices.ContainsFunc(out, func(told Condition) bool { return slices.Equal(told.Affected, c.Affected) }) {
				return // with its path
			}
			c.Name = "disk-missing"
			c.What = fmt.Sprintf("%s is not open, though the node is up", diskName(n, d))
			c.Next = "check that it is mounted and listed in the node's configuration; the node's log says why it was not opened"
		case n.State == "up" && v.Beats[placement.DiskID(d.ID)].GetSlow():
			c.Name, c.Later = "disk-slow", true
			c.What = diskName(n, d) + " is ten times slower than its peers, and is avoided"
			c.Next = fmt.Sprintf("check the device; if it stays slow, it is drained automatically once that is safe. To drain it now, see `cairn plan --drain %d`", d.ID)
		default:
			return
		}
		out = append(out, c)
	})
	return slices.Concat(out, findUnusedDisks(v), findSharedDevices(v))
}

func okSpace(v *view) string {
	return fmt.Sprintf("the fullest disk is %.0f %% full", 100*v.Space.Fullest)
}

func findSpace(v *view) (out []Condition) {
	writable, full, in := 0, 0, 0
	v.eachDisk(func(n Node, d Disk) {
		if d.State != placement.DiskIn.String() || d.Health == "unknown" || d.Bytes == 0 {
			return
		}
		if d.Class != placement.DiskArchive.String() {
			in++
			if d.Health == data.Healthy.String() {
				writable++
			}
			if d.Health == data.Full.String() && !v.Beats[placement.DiskID(d.ID)].GetStarved() {
				full++
			}
		}
		used := 1 - float64(d.Free)/float64(d.Bytes)
		c := Condition{Affected: []string{diskName(n, d)}, Next: "add disks or nodes, or delete data; deletes work on full disks"}
		switch {
		case d.Health == data.Full.String():
			c.Name, c.Severity = "disk-full", Critical
			c.What = diskName(n, d) + " is full and accepts no new shards"
			if why := v.Beats[placement.DiskID(d.ID)].GetWhy(); why != "" && why != data.AtReserve {
				c.What, c.detail = diskName(n, d)+" accepts no new shards", why
				c.Next = "free space or quota on its filesystem, or raise the limit that the error names; the disk then resumes by itself"
			}
		case used >= fullAt:
			c.Name, c.Severity, c.Later = "disk-nearly-full", Warning, true
			c.What = fmt.Sprintf("%s is %.0f %% full", diskName(n, d), 100*used)
		default:
			return
		}
		out = append(out, c)
	})
	// The reserve of small disks begins before any of them counts as nearly full.
	if len(out) == 0 && v.Space.Usable > 0 && v.Space.Usable < store.MaxBlob {
		out = append(out, Condition{
			Name: "disk-nearly-full", Severity: Warning, Affected: []string{},
			What: "little more than the disks' reserve is free, so large writes fail", Next: "delete data, or add disks or nodes",
		})
	}
	// Beside disks that have failed or lack descriptors, the cluster is full only if room would help.
	if full > 0 && writable == 0 && (full == in || v.outlook.TakesDataGivenRoom()) {
		out = append(out, Condition{
			Name: "cluster-full", Severity: Critical, Affected: []string{}, Stops: true,
			What: "every disk is full or has failed", detail: "nothing can be written", Next: "delete data, or add disks or nodes",
		})
	}
	return out
}
