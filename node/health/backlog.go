package health

import (
	"math/bits"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// backlog is the evidence about blobs that lack shards, from all metadata groups, volume owners and disks.
type backlog struct {
	missing map[placement.PGID][]*pb.MissingShards
	unknown []uint32 // the groups whose backlog is not known in full

	damaged map[placement.PGID]uint16 // a bit for each slot with a bad shard

	uncompared map[placement.DiskID]*pb.DiskReport // may be old images, which lack any number of shards
}

func (f *Facts) backlog() *backlog {
	b := &backlog{
		missing: map[placement.PGID][]*pb.MissingShards{}, unknown: []uint32{},
		damaged:    map[placement.PGID]uint16{},
		uncompared: map[placement.DiskID]*pb.DiskReport{},
	}
	for _, g := range f.Groups {
		if g.Id != uint32(root.Group) { // which has no blobs
			f.addBacklog(b, g)
		}
	}
	for _, n := range f.Nodes {
		b.add(f.ReportOf(n.Id).GetVolumes().GetMissing())
	}
	for _, d := range f.Disks {
		r := f.diskReport(d)
		for pg, slots := range r.GetDamagedSlots() {
			b.damaged[placement.PGID(pg)] |= uint16(slots)
		}
		if r.GetUncompared() || len(r.GetUncomparedPgs()) > 0 {
			b.uncompared[placement.DiskID(d.Id)] = r
		}
	}
	return b
}

func (b *backlog) add(missing []*pb.MissingShards) {
	for _, m := range missing {
		b.missing[placement.PGID(m.Pg)] = append(b.missing[placement.PGID(m.Pg)], m)
	}
}

// DebtsKnown reports whether a replica has counted all debts of its group.
func DebtsKnown(r *pb.ReplicaReport) bool { return r.GetOwed() != nil && !r.Owed.DebtsIncomplete }

func (f *Facts) addBacklog(b *backlog, g *pb.GroupRow) {
	r, current := f.backlogSource(g)
	b.add(r.GetBacklog().GetMissing())
	if !current || r.Backlog == nil || r.Backlog.Incomplete {
		b.unknown = append(b.unknown, g.Id)
	}
}

// backlogSource returns the replica that knows most about a group's backlog. It is current if it
// has every acknowledged command: it leads in the newest term, or has committed all that any
// member of a read quorum has in its log.
func (f *Facts) backlogSource(g *pb.GroupRow) (best *pb.ReplicaReport, current bool) {
	_, leader := f.Leader(g.Id)
	voters := f.votersUnder(leader, g)
	var term, last uint64
	quorum := 0
	for _, node := range voters {
		r := f.replica(node, g.Id)
		term = max(term, r.GetTerm())
		if r.GetBacklog() == nil || r.Muted || r.Unlisted {
			continue
		}
		quorum++
		last = max(last, r.Last)
		if best == nil || r.Applied > best.Applied {
			best = r
		}
	}
	if leader != nil {
		return leader, leader.Term >= term
	}
	return best, best != nil && quorum >= placement.ReadQuorum(len(voters)) && max(best.Commit, best.Applied) >= last
}

// uncomparedIn returns the slots of a placement group whose disks may be old images.
func (b *backlog) uncomparedIn(pg *placement.PG) uint16 {
	return slotsOn(pg, func(d placement.DiskID) bool {
		r := b.uncompared[d]
		return r.GetUncompared() || slices.Contains(r.GetUncomparedPgs(), uint32(pg.ID))
	})
}

// unlistedIn returns the slots of a placement group that blobs may lack without being listed.
func (b *backlog) unlistedIn(pg *placement.PG) uint16 {
	if len(b.unknown) > 0 {
		return slotsOn(pg, func(placement.DiskID) bool { return true })
	}
	return 0
}

// missingIn returns the slots that blobs lack. An entry from before a re-encoding can name more
// slots than the group has.
func missingIn(pg *placement.PG, m *pb.MissingShards) uint16 {
	return uint16(m.Slots & (1<<len(pg.Holders) - 1))
}

// slotsOn returns a bit for each slot that is on, or is leaving, a chosen disk.
func slotsOn(pg *placement.PG, chosen func(placement.DiskID) bool) (slots uint16) {
	for i, d := range pg.Holders {
		if chosen(d) || slices.ContainsFunc(pg.SourcesOf(i), chosen) {
			slots |= 1 << i
		}
	}
	return slots
}

// debts counts the blobs in the backlog by how many more shards they can lose.
func (o *Outlook) debts() Debts {
	d := Debts{ByRedundancy: map[uint32]uint64{}, UnknownGroups: o.backlog.unknown}
	add := func(left uint32, blobs uint64, oldest *time.Time) {
		d.Blobs += blobs
		d.ByRedundancy[left] += blobs
		if oldest != nil && (d.Oldest == nil || oldest.Before(*d.Oldest)) {
			d.Oldest = oldest
		}
	}
	parity := map[placement.PolicyID]int{}
	for _, p := range o.f.Policies {
		parity[p.ID] = int(p.M)
	}
	for i := range o.f.PGs {
		pg := &o.f.PGs[i]
		for _, m := range o.backlog.missing[pg.ID] {
			absent := missingIn(pg, m) | slotsOn(pg, func(d placement.DiskID) bool { return !o.serves(d) })
			add(uint32(max(parity[pg.Policy]-bits.OnesCount16(absent), 0)), m.Blobs, timeOfMs(m.OldestMs))
		}
	}
	for _, g := range o.f.Groups {
		if why := o.f.owedOf(g).GetWhy(); why != "" {
			d.Reason = o.f.plainError(why)
		}
	}
	return d
}
