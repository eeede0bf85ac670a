package topology

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/node/fill"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Outage is what would happen if some nodes and disks died now.
type Outage struct {
	Nodes    []string `json:"nodes"`
	Disks    []uint32 `json:"disks,omitempty"` // those that were named by number
	Readable bool     `json:"readable"`        // all data and metadata
	Writable bool     `json:"writable"`        // all metadata, and the standard class
	Parts    []Part   `json:"parts"`
	// Nines is the lowest durability of the standard class and the Raft groups, for a year in which
	// nothing that failed is replaced. It is 0 if some of them cannot be read.
	Nines float64 `json:"nines"`

	RebuildBytes int64 `json:"rebuild_bytes"`
	// WaitingBytes is the part of RebuildBytes for which no remaining disk is suitable.
	WaitingBytes int64 `json:"waiting_bytes"`
	// AtLeast is the time to rebuild all at the backfill rate limit, with new nodes in place of the
	// lost ones for WaitingBytes.
	AtLeast health.Seconds `json:"at_least_seconds"`
}

// Part is a Raft group or a policy during an outage.
type Part struct {
	Name     string `json:"name"`
	Readable bool   `json:"readable"`
	Writable bool   `json:"writable"`
	State    string `json:"state"` // in words
}

// Without predicts the outage of zones and nodes, given by name, and of disks, given by number.
// Nodes that are down count too.
func Without(f *health.Facts, names []string) (*Outage, error) {
	if !f.Cluster.GetFormed() {
		return nil, errNotFormed
	}
	dead, disks, err := failedParts(f, names)
	if err != nil {
		return nil, err
	}
	o := &Outage{Nodes: []string{}, Disks: disks, Readable: true, Writable: true}
	for _, id := range dead {
		o.Nodes = append(o.Nodes, nodeByID(f, id).Name)
	}
	o.addGroups(f, dead)
	topo, err := f.Topology()
	if err == nil {
		err = o.addPolicies(f, topo, dead)
	}
	if err == nil {
		err = o.addRebuild(f, topo, dead)
	}
	if err == nil {
		o.Nines, err = ninesWithout(f, topo, dead, disks)
	}
	return o, err
}

// failedParts returns the nodes and disks that names stand for. A name of both a zone and a node means
// both, and a number means a disk only if it is neither. "disk:NUMBER" is always one.
func failedParts(f *health.Facts, names []string) (_, _ []uint32, err error) {
	if len(names) == 0 {
		return nil, nil, store.Errorf(store.KindInvalid, "plan", "name at least one zone, node or disk")
	}
	nodes, disks := map[uint32]bool{}, map[uint32]bool{}
	for _, name := range names {
		known := false
		for _, n := range f.Nodes {
			if n.Name == name || n.Zone == name {
				nodes[n.Id], known = true, true
			}
		}
		number, err := strconv.ParseUint(strings.TrimPrefix(name, "disk:"), 10, 32)
		for _, d := range f.Disks {
			if !known && err == nil && uint64(d.Id) == number {
				disks[d.Id], known = true, true
			}
		}
		if !known {
			return nil, nil, &store.Error{Op: "plan", Kind: store.KindNotFound, Resource: fmt.Sprintf("zone, node or disk %q", name), Hint: "`cairn node list` shows the names"}
		}
	}
	return slices.Sorted(maps.Keys(nodes)), slices.Sorted(maps.Keys(disks)), nil
}

func (o *Outage) addGroups(f *health.Facts, dead []uint32) {
	for _, g := range f.Groups {
		voters := f.Voters(g)
		left := len(slices.DeleteFunc(root.Without(voters, dead), func(n uint32) bool { return f.ReportOf(n) == nil }))
		p := Part{
			Name: health.GroupName(g.Id), Writable: left >= placement.Majority(len(voters)),
			State: fmt.Sprintf("%d of %d voters remain", left, len(voters)),
		}
		p.Readable = p.Writable || health.ServesReads(left, len(voters))
		o.Readable, o.Writable, o.Parts = o.Readable && p.Readable, o.Writable && p.Writable, append(o.Parts, p)
	}
}

func (o *Outage) addPolicies(f *health.Facts, topo *placement.Topology, dead []uint32) error {
	states, err := f.PoliciesWithout(dead, o.Disks...)
	if err != nil {
		return err
	}
	serves := f.Serves(dead, o.Disks...)
	for i, policy := range f.Policies {
		p := Part{Name: fmt.Sprintf("%s, %s class", states[i].Code, states[i].Class), Readable: states[i].Unreadable == 0, State: states[i].Margin}
		p.Writable = slices.ContainsFunc(f.PGs, func(pg placement.PG) bool {
			var mask uint16
			for slot, d := range pg.Holders {
				if serves(d) {
					mask |= 1 << slot
				}
			}
			return pg.Policy == policy.ID && pg.State == placement.StateOpen && policy.AckedAt(placement.LevelNode, &pg, topo, mask)
		})
		if policy.Class == store.ClassStandard && policy.State == placement.StateOpen {
			o.Writable = o.Writable && p.Writable
		}
		o.Readable, o.Parts = o.Readable && p.Readable, append(o.Parts, p)
	}
	return nil
}

func (o *Outage) addRebuild(f *health.Facts, topo *placement.Topology, dead []uint32) error {
	after, err := topo.Edit(func(n *placement.Node, d *placement.Disk) {
		if (slices.Contains(dead, uint32(n.ID)) || slices.Contains(o.Disks, uint32(d.ID))) && d.Admin.Counted() {
			d.Admin = placement.DiskOut
		}
	})
	if err != nil {
		return err
	}
	moves, err := placement.Replace(after, f.Policies, f.PGs)
	if err != nil {
		return err
	}
	sizes, intake := f.SlotBytes(), map[placement.NodeID]int64{}
	for _, pg := range f.PGs {
		for _, d := range pg.Holders {
			if !after.Counted(d) {
				o.RebuildBytes += sizes[pg.ID]
			}
		}
	}
	o.WaitingBytes = o.RebuildBytes
	busiest := int64(0)
	for _, m := range moves {
		n, _ := after.NodeOf(m.To)
		intake[n.ID] += sizes[m.PG]
		o.WaitingBytes, busiest = o.WaitingBytes-sizes[m.PG], max(busiest, intake[n.ID])
	}
	o.AtLeast = health.Seconds(max(busiest, o.WaitingBytes/int64(len(dead)+len(o.Disks)))) / fill.Rate
	return nil
}
