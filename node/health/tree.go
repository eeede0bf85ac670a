package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// staleAfter is the age beyond which the leader's opinion says nothing about now.
const staleAfter = 5 * time.Second

// zones is the tree, in order of names.
func (f *Facts) zones() []Zone {
	zones := []Zone{}
	for _, row := range f.Nodes {
		i := slices.IndexFunc(zones, func(z Zone) bool { return z.Name == row.Zone })
		if i < 0 {
			i = len(zones)
			zones = append(zones, Zone{Name: row.Zone})
		}
		zones[i].Nodes = append(zones[i].Nodes, f.node(row))
	}
	for i := range zones {
		z := &zones[i]
		slices.SortFunc(z.Nodes, func(a, b Node) int { return cmp.Compare(a.Name, b.Name) })
		z.State = f.zoneState(z.Nodes)
	}
	slices.SortFunc(zones, func(a, b Zone) int { return cmp.Compare(a.Name, b.Name) })
	return zones
}

func (f *Facts) zoneState(nodes []Node) string {
	up, missed := 0, 0
	for _, n := range nodes {
		if n.State == "up" {
			up++
		} else if f.needed(n) {
			missed++
		}
	}
	switch {
	case up == 0:
		return "down"
	case missed == 0:
		return "up"
	}
	return "degraded"
}

func (f *Facts) node(row *pb.NodeRow) Node {
	id := placement.NodeID(row.Id)
	state, since := f.nodeState(id)
	n := Node{
		ID: row.Id, Name: row.Name, Zone: row.Zone, State: state, Since: timeOf(since), Build: row.Build,
		Addr: row.Addr, S3: row.S3Addr, Admin: row.AdminAddr, Replicas: []uint32{}, Leads: []uint32{}, Disks: []Disk{},
	}
	for _, g := range f.Groups {
		if slices.ContainsFunc(g.Members, func(m *pb.GroupMember) bool { return m.Node == row.Id }) {
			n.Replicas = append(n.Replicas, g.Id)
		}
	}
	switch r := f.Reports[id]; {
	case r == nil:
	case r.Err != nil:
		n.Error = f.plainError(r.Err.Error())
	default:
		n.Reachable, n.Build = true, r.Build
		n.Started, n.ClockOffset = timeOfMs(r.StartedMs), seconds(r.Skew)
		for _, rep := range r.Replicas {
			if rep.Leads {
				n.Leads = append(n.Leads, rep.Group)
			}
		}
	}
	for _, d := range f.Disks {
		if d.Node == row.Id {
			n.Disks = append(n.Disks, f.disk(d))
		}
	}
	return n
}

// nodeState is the leader's opinion, or, if that is too old to say anything about
// now, whether the node answers.
func (f *Facts) nodeState(id placement.NodeID) (string, time.Time) {
	if !f.liveStale() {
		l, ok := f.Liveness[id]
		if !ok {
			return root.Unknown.String(), time.Time{}
		}
		return l.State.String(), l.Since
	}
	if f.answers(id) {
		return root.Up.String(), time.Time{}
	}
	return root.Unknown.String(), time.Time{}
}

// up reports whether a node counts as there.
func (f *Facts) up(id placement.NodeID) bool {
	state, _ := f.nodeState(id)
	return state == root.Up.String()
}

func (f *Facts) answers(id placement.NodeID) bool {
	r := f.Reports[id]
	return r != nil && r.Err == nil
}

func (f *Facts) disk(row *pb.DiskRow) Disk {
	d := Disk{
		ID: row.Id, State: placement.AdminState(row.Admin).String(), Health: "unknown",
		Since: timeOfMs(row.ChangedMs), Class: placement.DiskClass(row.Class).String(), Bytes: row.Bytes,
	}
	if placement.AdminState(row.Admin) != placement.DiskIn {
		d.Reason = row.Reason
	}
	if p := f.pathOf(row); p != nil {
		d.Path, d.Reason = p.Path, cmp.Or(d.Reason, p.Problem)
	}
	node := placement.NodeID(row.Node)
	if b := f.Beats[placement.DiskID(d.ID)]; b != nil && f.up(node) {
		d.Health, d.Used, d.Free = healthWord(b.Health), f.usedOn(row), b.Free
		if b.Why != "" {
			d.Reason = b.Why
		}
		d.Journal = journalWord(b.Journal)
		d.Fill = fillOf(row, b)
	}
	if s := f.stall(row.Node, row.Id); s != nil {
		d.Health, d.Reason = hungWord, "it "+stallWords(s)
	}
	if r := f.diskReport(row); r != nil {
		d.Shards, d.BadShards = r.Shards, r.Bad
	}
	f.addDevice(&d, row)
	return d
}

// usedOn returns the used bytes of a disk. Its last heartbeat can be seconds older than its report.
func (f *Facts) usedOn(d *pb.DiskRow) uint64 {
	r := f.diskReport(d)
	return max(f.Beats[placement.DiskID(d.Id)].GetUsed(), r.GetShardBytes()+r.GetDeadBytes())
}

// live reports whether a disk gives what it holds: its node is up and it has not
// failed.
func (f *Facts) live(d *pb.DiskRow) bool {
	b := f.Beats[placement.DiskID(d.Id)]
	return f.up(placement.NodeID(d.Node)) && (b == nil && f.liveStale() || b != nil && counts(b.Health))
}
