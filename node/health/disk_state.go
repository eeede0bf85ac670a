package health

import (
	"slices"

	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// diskState is what the evidence says about a disk. Promises count only on disks that serve, and
// data is called unreadable only for disks that are gone.
type diskState uint8

const (
	diskGone     diskState = iota // failed, not open, or on a node that is down
	diskHung                      // completes no writes; reads may work
	diskDoubtful                  // the heartbeats of its node and its report disagree
	diskServes
)

// metadataDisk stands for a node's metadata disk in a stall report.
const metadataDisk = 0

// stall returns a node's report that a disk completes no writes, or nil.
func (f *Facts) stall(node, disk uint32) *pb.StallReport {
	r := f.Reports[placement.NodeID(node)]
	if r == nil {
		return nil
	}
	for _, s := range r.GetStalls() {
		if s.Disk == disk {
			return s
		}
	}
	return nil
}

// diskState judges a disk. It needs no root leader.
func (f *Facts) diskState(d *pb.DiskRow) diskState {
	node, report := placement.NodeID(d.Node), f.diskReport(d)
	beat := f.Beats[placement.DiskID(d.Id)]
	switch {
	case report.GetFailed() || !counts(beat.GetHealth()):
		return diskGone
	case f.stall(d.Node, d.Id) != nil:
		return diskHung
	case !f.answers(node) && f.up(node) && beat != nil:
		return diskDoubtful
	case report == nil:
		return diskGone
	}
	if state := f.Liveness[node].State; !f.liveStale() && (state == root.Suspect || state == root.Down) {
		return diskDoubtful
	}
	return diskServes
}

// diskStates returns the state of each disk after a loss.
func (f *Facts) diskStates(loss Loss) map[placement.DiskID]diskState {
	states := make(map[placement.DiskID]diskState, len(f.Disks))
	for _, d := range f.Disks {
		if !slices.Contains(loss.Nodes, d.Node) && !slices.Contains(loss.Disks, d.Id) {
			states[placement.DiskID(d.Id)] = f.diskState(d)
		}
	}
	return states
}

// Serves returns a test of whether a disk serves its shards now and is neither on one of the
// nodes nor one of the disks.
func (f *Facts) Serves(without []uint32, disks ...uint32) func(placement.DiskID) bool {
	states := f.diskStates(Loss{without, disks})
	return func(id placement.DiskID) bool { return states[id] == diskServes }
}
