package space

import (
	"math"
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
	f.fullGroups, all = c.fullGroups()
	if all {
		f.Space = withFullMetadata(f.Space)
	}
	if f.Short || len(f.fullGroups) > 0 {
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
	var open []*placement.PG
	for _, pg := range c.PGs {
		if pg.Policy == policy.ID && pg.State == placement.StateOpen && pg.Target == nil {
			open = append(open, pg)
		}
	}
	s := newFilling(disks, open, policy.K)
	for _, takes := range writeOrder(policy, c.Topology) {
		if known && !s.accepts() {
			break
		}
		groups := slices.DeleteFunc(slices.Clone(s.groups), func(g group) bool { return !takes(g.PG, g.slots) })
		known = known || len(groups) > 0
		payload += s.fill(groups)
	}
	return uint64(payload), known
}

// withFullMetadata returns the space of a namespace whose metadata disks are full. Blobs that are
// being reclaimed still count: they may be what fills a filesystem that the metadata shares, and
// writers should wait for that. Unless disks are short, nothing is reclaimed soon.
func withFullMetadata(s capacity.Space) capacity.Space {
	s.Writable = 0
	if !s.Short {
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
	room   float64 // bytes
	slots  int     // that are being written to
	groups []int32 // that have a slot in it, as indexes into those being filled
}

// group is a placement group that is open for writes.
type group struct {
	*placement.PG
	slots   uint16  // a bit for each slot whose disk works
	buckets []int32 // of those slots, as indexes into filling.buckets
}

// filling simulates writers.
type filling struct {
	k       float64
	buckets []bucket
	groups  []group
	passed  int // no group before this one is normal and has room
}

func newFilling(disks map[placement.DiskID]disk.Space, pgs []*placement.PG, k uint8) *filling {
	s := &filling{k: float64(k), groups: make([]group, len(pgs))}
	ofDisk := s.addBuckets(disks)
	for i, pg := range pgs {
		g := group{PG: pg, buckets: make([]int32, 0, len(pg.Holders))}
		for slot, d := range pg.Holders {
			for _, b := range ofDisk[d] {
				g.slots |= 1 << slot
				g.buckets = append(g.buckets, b)
			}
		}
		s.groups[i] = g
	}
	return s
}

// addBuckets returns the buckets that each disk fills.
func (s *filling) addBuckets(disks map[placement.DiskID]disk.Space) map[placement.DiskID][]int32 {
	ofDisk := map[placement.DiskID][]int32{}
	add := func(room uint64, ids ...placement.DiskID) {
		for _, id := range ids {
			ofDisk[id] = append(ofDisk[id], int32(len(s.buckets)))
		}
		s.buckets = append(s.buckets, bucket{room: float64(room)})
	}
	byFilesystem := map[uint64][]placement.DiskID{}
	for id, d := range disks {
		byFilesystem[d.Filesystem] = append(byFilesystem[d.Filesystem], id)
	}
	for filesystem, ids := range byFilesystem {
		if d := disks[ids[0]]; filesystem != 0 && len(ids) == 1 {
			add(min(d.Room, d.FilesystemRoom), ids[0])
			continue
		}
		shared := uint64(math.MaxUint64)
		for _, id := range ids {
			add(disks[id].Room, id)
			shared = min(shared, disks[id].FilesystemRoom)
		}
		if filesystem != 0 {
			add(shared, ids...)
		}
	}
	return ofDisk
}

// full reports whether some working disk of a group has no room.
func (s *filling) full(g group) bool {
	return slices.ContainsFunc(g.buckets, func(b int32) bool { return s.buckets[b].room < 1 })
}

// accepts reports whether some normal group has room. Writers stop when none has.
func (s *filling) accepts() bool {
	for _, g := range s.groups[s.passed:] {
		if g.Class == placement.PGNormal && !s.full(g) {
			return true
		}
		s.passed++
	}
	return false
}

// fill writes evenly to each of groups until one of its disks is full, and returns the payload. It
// overwrites groups.
func (s *filling) fill(groups []group) (payload float64) {
	groups = slices.DeleteFunc(groups, s.full)
	for _, g := range groups {
		for _, b := range g.buckets {
			s.buckets[b].slots++
		}
	}
	var active []*bucket
	for i := range s.buckets {
		b := &s.buckets[i]
		b.groups = make([]int32, 0, b.slots)
		active = append(active, b)
	}
	for i, g := range groups {
		for _, b := range g.buckets {
			s.buckets[b].groups = append(s.buckets[b].groups, int32(i))
		}
	}
	closed := make([]bool, len(groups))
	for open := len(groups); open > 0 && s.accepts(); {
		active = slices.DeleteFunc(active, func(b *bucket) bool { return b.slots == 0 })
		first, step := fillFirst(active)
		payload += step * s.k * float64(open)
		for _, i := range first.groups {
			if closed[i] {
				continue
			}
			closed[i] = true
			open--
			for _, b := range groups[i].buckets {
				s.buckets[b].slots--
			}
		}
	}
	return payload
}

// fillFirst writes to the slots of all buckets until the first one is full. step is in bytes per slot.
func fillFirst(buckets []*bucket) (first *bucket, step float64) {
	step = math.Inf(1)
	for _, b := range buckets {
		if left := b.room / float64(b.slots); left < step {
			step = left
			first = b
		}
	}
	for _, b := range buckets {
		b.room = max(b.room-step*float64(b.slots), 0)
	}
	first.room = 0
	return first, step
}
