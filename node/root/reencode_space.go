package root

import (
	"slices"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// ReencodeHeadroom is the share of each target disk that must be free for the re-encoding of a
// group to begin: both encodings are stored for a while, and clients must not find the disks full.
const ReencodeHeadroom = 0.10

// largeGroup is how many times the mean size a group is assumed to have. Most data is in the
// groups of one policy.
const largeGroup = 4

// targetSpace keeps the groups that are re-encoded at the same time from using up the headroom
// of their disks together.
type targetSpace struct {
	topo       *placement.Topology
	live       *Live
	groupBytes float64
	promised   map[placement.DiskID]float64 // bytes, to groups that have a target
}

func newTargetSpace(topo *placement.Topology, live *Live, goal *pb.Reencoding) *targetSpace {
	mean := float64(goal.GetBytes()) / float64(max(goal.GetGroups(), 1))
	return &targetSpace{topo: topo, live: live, groupBytes: largeGroup * mean, promised: map[placement.DiskID]float64{}}
}

// fits reports whether the disks have room for one more group. One at a time always fits: its
// coordinator waits for the headroom, and reports that it does.
func (s *targetSpace) fits(holders []placement.DiskID) bool {
	return !slices.ContainsFunc(holders, func(id placement.DiskID) bool {
		d, _ := s.topo.Disk(id)
		room := float64(s.live.Disk(id).GetFree()) - ReencodeHeadroom*float64(d.Capacity)
		return s.promised[id] > 0 && s.promised[id]+s.groupBytes/float64(len(holders)) > room
	})
}

func (s *targetSpace) promise(holders []placement.DiskID) {
	for _, id := range holders {
		s.promised[id] += s.groupBytes / float64(len(holders))
	}
}
