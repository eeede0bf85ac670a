package health

import (
	"bytes"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// pathOf returns the path at which a disk belongs, or nil if that is not known.
func (f *Facts) pathOf(d *pb.DiskRow) *pb.DiskPath {
	for _, n := range f.Nodes {
		if n.Id != d.Node {
			continue
		}
		for _, p := range n.Paths {
			if len(p.Uuid) > 0 && bytes.Equal(p.Uuid, d.Uuid) {
				return p
			}
		}
	}
	return nil
}

// findMissingPaths reports the configured paths at which a node that is up has no disk.
func findMissingPaths(v *view) (out []Condition) {
	for _, row := range v.Facts.Nodes {
		if !slices.ContainsFunc(row.Paths, func(p *pb.DiskPath) bool { return p.Problem != "" }) || !v.up(placement.NodeID(row.Id)) {
			continue
		}
		n := v.node(row)
		for _, p := range row.Paths {
			name := "a disk of " + n.Name
			i := slices.IndexFunc(n.Disks, func(d Disk) bool { return d.Path == p.Path })
			if p.Problem == "" || i >= 0 && v.drained(n, n.Disks[i]) {
				continue
			}
			if i >= 0 {
				name = diskName(n, n.Disks[i])
			}
			next := fmt.Sprintf("mount it there and the node uses it immediately; or mount an empty disk and run `cairn disk replace %s %s`", n.Name, p.Path)
			if len(p.Uuid) == 0 { // its disk is open elsewhere, or is not known
				next += fmt.Sprintf("; if the disk is now in use at another path, remove %s from the disks in the configuration of %s and restart it", p.Path, n.Name)
			}
			if strings.Contains(p.Problem, disk.ErrMarked.Error()) { // the row has only the text
				next = failedDiskAdvice(n.Name, p.Path)
			}
			out = append(out, Condition{
				Name: "disk-missing", Severity: Warning, Affected: []string{name},
				What: fmt.Sprintf("%s is missing at %s", name, p.Path), detail: p.Problem,
				Next: next,
			})
		}
	}
	return out
}

// findSharedDevices reports disks that fail together although they are configured apart.
func findSharedDevices(v *view) (out []Condition) {
	drives := v.sharedDrives()
	groups := map[uint64][]*pb.DiskRow{}
	for _, row := range v.Facts.Disks {
		if d, ok := drives[placement.DiskID(row.Id)]; ok {
			groups[d.id] = append(groups[d.id], row)
		}
	}
	// The drives that have several shards of one placement group.
	crowded := map[uint64]bool{}
	for i := range v.PGs {
		if !crowds(&v.PGs[i], drives) {
			continue
		}
		holders := v.PGs[i].Holders
		for j, d := range holders {
			if at, ok := drives[d]; ok && slices.ContainsFunc(holders[:j], func(e placement.DiskID) bool { return drives[e].id == at.id }) {
				crowded[at.id] = true
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(crowded)) {
		var names []string
		for _, row := range groups[id] {
			names = append(names, v.Facts.diskName(row))
		}
		c := Condition{
			Name: "disks-share-device", Severity: Warning, Later: true, Affected: names,
			What: list(names) + " are on the same device: they count as one disk and fail together",
			Next: "give each disk a device of its own, or configure one disk for each device",
		}
		if slices.ContainsFunc(groups[id], func(row *pb.DiskRow) bool { return row.Node != groups[id][0].Node }) {
			// Several nodes on one host are a trial setup, and their zones are as their operator names them.
			c.Severity = Info
			c.What = list(names) + " are on the same device: the reported node and zone tolerance does not cover its failure"
		}
		out = append(out, c)
	}
	return out
}

// MissingAt returns the disks of a node that may be the one that is missing at a path.
func (f *Facts) MissingAt(nodeID uint32, path string) (missing []uint32) {
	at := slices.IndexFunc(f.Nodes, func(n *pb.NodeRow) bool { return n.Id == nodeID })
	if at < 0 {
		return nil
	}
	node := f.Nodes[at]
	i := slices.IndexFunc(node.Paths, func(p *pb.DiskPath) bool { return filepath.Clean(p.Path) == filepath.Clean(path) })
	if i < 0 || node.Paths[i].Problem == "" {
		return nil
	}
	for _, d := range f.Disks {
		if at := f.pathOf(d); d.Node == node.Id && (at == node.Paths[i] || at == nil && len(node.Paths[i].Uuid) == 0) {
			missing = append(missing, d.Id)
		}
	}
	return missing
}

// UnplacedDisks returns the disks of a node that are marked out, do not respond and belong at none
// of its paths.
func (f *Facts) UnplacedDisks(nodeID uint32) (disks []uint32) {
	for _, d := range f.Disks {
		if d.Node == nodeID && placement.AdminState(d.Admin) == placement.DiskOut && f.pathOf(d) == nil && f.diskReport(d) == nil {
			disks = append(disks, d.Id)
		}
	}
	return disks
}

// WhereIs returns the path at which a node's disk belongs, or "" if there is none. ok is false if
// the node has no such disk.
func (f *Facts) WhereIs(nodeID, diskID uint32) (path string, ok bool) {
	i := slices.IndexFunc(f.Disks, func(d *pb.DiskRow) bool { return d.Node == nodeID && d.Id == diskID })
	if i < 0 {
		return "", false
	}
	return f.pathOf(f.Disks[i]).GetPath(), true
}

// vouched reports whether a disk that has all the shards of one of a group's slots has reported.
// Only such a disk can tell that the group is empty.
func vouched(pg *placement.PG, heard map[placement.DiskID]bool) bool {
	for i, d := range pg.Holders {
		if heard[d] && !slices.ContainsFunc(pg.SourcesOf(i), func(source placement.DiskID) bool { return !heard[source] }) {
			return true
		}
	}
	return false
}
