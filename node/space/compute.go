package space

import (
	"math"
	"math/bits"
	"slices"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Cluster is the input of [Compute].
type Cluster struct {
	Topology *placement.Topology
	Policies []placement.Policy
	PGs      []*placement.PG
	Groups   []*pb.GroupRow
	Reports  map[placement.NodeID]*Report
	// Beat returns the last heartbeat of a disk, or nil. It stands in for a missing report.
	Beat func(placement.DiskID) *pb.DiskBeat
	// WithReserve says that the reports have the figures of the reserve.
	WithReserve bool
}

// Figure is the space of a cluster at one moment.
type Figure struct {
	capacity.Space
	// fullGroups are the metadata groups that reject writes for lack of space.
	fullGroups map[uint32]bool
}

// Compute returns how much can be written in the standard class.
func Compute(c Cluster) Figure {
	var f Figure
	policy, ok := placement.Select(c.Policies, store.ClassStandard, store.MaxBlob)
	if !ok {
		return f
	}
	disks := c.disks()
	var compactable float64
	for _, d := range disks {
		f.Short = f.Short || d.Short
		compactable += float64(d.Compactable)
	}
	f.Reclaimable = uint64(math.Ceil(compactable / policy.Overhead()))
	for _, r := range c.Reports {
		f.Reclaimable += r.Queued
	}
	f.Writable, f.Known = c.writable(policy, disks)
	if !f.Known && policy.YieldsToCopies() {
		policy, _ = placement.Select(c.Policies, store.ClassStandard, 1)
		f.Writable, f.Known = c.writable(policy, disks)
	}
	var all bool
	if f.fullGroups, all = c.fullGroups(); all {
		f.Space = withFullMetadata(f.Space)
	}
	if c.WithReserve && (f.Short || len(f.fullGroups) > 0) {
		f.WithReserve, _ = c.writable(policy, withRooms(disks, func(s disk.Space) disk.Rooms { return s.WithReserve }))
		f.Reserve, _ = c.writable(policy, withRooms(disks, func(s disk.Space) disk.Rooms { return s.Reserve }))
	}
	return f
}

// withRooms returns the disks as if clients had other rooms.
func withRooms(disks map[placement.DiskID]disk.Space, pick func(disk.Space) disk.Rooms) map[placement.DiskID]disk.Space {
	out := make(map[placement.DiskID]disk.Space, len(disks))
	for id, s := range disks {
		rooms := pick(s)
		out[id] = disk.Space{Room: rooms.Disk, Filesystem: s.Filesystem, FilesystemRoom: rooms.Filesystem}
	}
	return out
}

// writable returns the payload that a policy still takes. known is false if none of its groups has
// enough working disks.
func (c Cluster) writable(policy placement.Policy, disks map[placement.DiskID]disk.Space) (_ uint64, known bool) {
	var payload float64
	s := newFilling(disks, policy.K)
	var open []*placement.PG
	for _, pg := range c.PGs {
		if pg.Policy == policy.ID && pg.State == placement.StateOpen && pg.Target == nil {
			open = append(open, pg)
		}
	}
	for _, takes := range writeOrder(policy, c.Topology) {
		pgs := slices.DeleteFunc(slices.Clone(open), func(pg *placement.PG) bool { return !takes(pg, s.slots(pg, false)) })
		known = known || len(pgs) > 0
		payload += s.fill(pgs, open)
	}
	return uint64(payload), known
}

// withFullMetadata returns the space of a namespace whose metadata disks are full. Blobs that are
// being reclaimed still count: they may be what fills a filesystem that the metadata shares, and
// writers should wait for that. Unless disks are short, nothing is reclaimed soon.
func withFullMetadata(s capacity.Space) capacity.Space {
	if s.Writable = 0; !s.Short {
		s.Reclaimable = 0
	}
	return s
}

// disks returns the space of the disks that take writes, or would if they had room.
func (c Cluster) disks() map[placement.DiskID]disk.Space {
	reported := map[placement.DiskID]disk.Space{}
	for _, r := range c.Reports {
		for _, d := range r.Disks {
			reported[d.ID] = d.Space
		}
	}
	out := map[placement.DiskID]disk.Space{}
	for _, d := range c.Topology.Disks() {
		s, ok := reported[d.ID]
		switch beat := c.Beat(d.ID); {
		case !d.Admin.Counted():
		case ok:
			out[d.ID] = s
		case data.Health(beat.GetHealth()) == data.Full && !beat.Starved && c.Reports[d.Node] != nil:
			out[d.ID] = disk.Space{} // it is suspended for lack of space, and writers do not go on without it
		case c.Reports[d.Node] != nil: // its node answers without it: it has failed, or is missing
		case beat == nil:
			out[d.ID] = disk.EstimateSpace(int64(d.Capacity), int64(d.Capacity))
		case data.Health(beat.Health) < data.Failed:
			s = disk.EstimateSpace(int64(d.Capacity), int64(beat.Free))
			s.Short = false // nothing that is deleted now reaches it
			out[d.ID] = s
		}
	}
	return out
}

// fullGroups returns the metadata groups without a majority that has room, and
// whether those are all of them.
func (c Cluster) fullGroups() (full map[uint32]bool, all bool) {
	full = map[uint32]bool{}
	groups := 0
	for _, g := range c.Groups {
		if g.Id == uint32(root.Group) {
			continue
		}
		groups++
		n := 0
		for _, m := range g.Members {
			if r := c.Reports[placement.NodeID(m.Node)]; r != nil && r.MetaFull {
				n++
			}
		}
		if n > 0 && 2*n >= len(g.Members) {
			full[g.Id] = true
		}
	}
	return full, groups > 0 && len(full) == groups
}

// A rule reports whether a placement group takes blobs while only some of its disks work.
type rule func(pg *placement.PG, slots uint16) bool

// writeOrder returns the rules by which package blob picks a group, best first.
func writeOrder(p placement.Policy, t *placement.Topology) []rule {
	return []rule{
		func(pg *placement.PG, slots uint16) bool { return slots == p.All() && pg.Class != placement.PGFallback },
		func(_ *placement.PG, slots uint16) bool { return slots == p.All() },
		func(pg *placement.PG, slots uint16) bool {
			return slots == p.All() || p.AckedAt(p.PartialLevel(), pg, t, slots)
		},
	}
}

// bucket is space that fills up: a disk, or a filesystem with several disks on it.
type bucket struct {
	room  float64 // bytes
	slots int     // that are being written to
	pgs   []int   // that have a slot in it
}

func (b *bucket) full() bool { return b.room < 1 }

// filling simulates writers.
type filling struct {
	k       float64
	buckets []*bucket
	ofDisk  map[placement.DiskID][]*bucket
}

func newFilling(disks map[placement.DiskID]disk.Space, k uint8) *filling {
	s := &filling{k: float64(k), ofDisk: map[placement.DiskID][]*bucket{}}
	shared := map[uint64]*bucket{}
	for id, d := range disks {
		own := &bucket{room: float64(d.Room)}
		s.buckets, s.ofDisk[id] = append(s.buckets, own), []*bucket{own}
		if d.Filesystem == 0 {
			continue
		}
		fs := shared[d.Filesystem]
		if fs == nil {
			fs = &bucket{room: math.Inf(1)}
			s.buckets, shared[d.Filesystem] = append(s.buckets, fs), fs
		}
		fs.room = min(fs.room, float64(d.FilesystemRoom))
		s.ofDisk[id] = append(s.ofDisk[id], fs)
	}
	return s
}

// slots has a bit for each slot of a group whose disk works and, if withRoom is set, has room.
func (s *filling) slots(pg *placement.PG, withRoom bool) (mask uint16) {
	for i, d := range pg.Holders {
		buckets := s.ofDisk[d]
		if len(buckets) > 0 && (!withRoom || !buckets[0].full() && !buckets[len(buckets)-1].full()) {
			mask |= 1 << i
		}
	}
	return mask
}

// hasRoom reports whether all working disks of a group have room.
func (s *filling) hasRoom(pg *placement.PG) bool { return s.slots(pg, true) == s.slots(pg, false) }

// fill writes evenly to each of pgs until one of its disks is full, and returns the payload. Like
// writers, it stops when no normal group among all has room.
func (s *filling) fill(pgs, all []*placement.PG) (payload float64) {
	normalWithRoom := func(pg *placement.PG) bool { return pg.Class == placement.PGNormal && s.hasRoom(pg) }
	writing := make([]uint16, len(pgs)) // the slots being written to
	open := 0
	update := func(i int) {
		now := s.slots(pgs[i], true)
		if !s.hasRoom(pgs[i]) {
			now = 0
		}
		open += min(int(now), 1) - min(int(writing[i]), 1)
		for changed := now ^ writing[i]; changed != 0; changed &= changed - 1 {
			slot := bits.TrailingZeros16(changed)
			for _, b := range s.ofDisk[pgs[i].Holders[slot]] {
				b.slots += int(now>>slot&1) - int(writing[i]>>slot&1)
			}
		}
		writing[i] = now
	}
	for _, b := range s.buckets {
		b.pgs = b.pgs[:0]
	}
	for i, pg := range pgs {
		for _, d := range pg.Holders {
			for _, b := range s.ofDisk[d] {
				b.pgs = append(b.pgs, i)
			}
		}
		update(i)
	}
	for open > 0 && slices.ContainsFunc(all, normalWithRoom) {
		step, first := math.Inf(1), (*bucket)(nil) // bytes per slot until the first bucket is full
		for _, b := range s.buckets {
			if b.slots > 0 && b.room/float64(b.slots) < step {
				step, first = b.room/float64(b.slots), b
			}
		}
		payload += step * s.k * float64(open)
		for _, b := range s.buckets {
			b.room = max(b.room-step*float64(b.slots), 0)
		}
		first.room = 0
		for _, i := range first.pgs {
			update(i)
		}
	}
	return payload
}
