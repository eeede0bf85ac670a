package root

import (
	"time"

	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// NodeRecord is what the current leader, or else an earlier one, last reported about a node.
type NodeRecord struct {
	State Liveness
	Since time.Time // when the state was entered; zero if that is not known
	Heard bool      // some leader has reported the node

	disks map[placement.DiskID]*pb.DiskBeat // of the last picture that had the node
	at    time.Time                         // of that picture
}

// Disk returns the last report on one of the node's disks, or nil.
func (r NodeRecord) Disk(id placement.DiskID) *pb.DiskBeat { return r.disks[id] }

// LastKnown describes a node across leaders. A new leader starts without heartbeats, so a node keeps
// its earlier state until that leader hears it, or has missed it for the usual periods.
func (l *Live) LastKnown(id placement.NodeID) NodeRecord {
	l.mu.RLock()
	record, heard := l.records[id]
	l.mu.RUnlock()
	if heard {
		return record
	}
	state, since := l.Node(id)
	if l.Presumed(id) == Down {
		state = Down
	}
	return NodeRecord{State: state, Since: since}
}

// Reachable returns the last report on a disk if its node was last known to be up, and else nil.
// New data is placed by it, so that a change of leader neither stops writes nor narrows them.
func (l *Live) Reachable(node placement.NodeID, disk placement.DiskID) *pb.DiskBeat {
	record := l.LastKnown(node)
	if record.State != Up {
		return nil
	}
	return record.Disk(disk)
}

// recordLocked updates the records from a new picture.
func (l *Live) recordLocked() {
	if l.records == nil {
		l.records = map[placement.NodeID]NodeRecord{}
	}
	for id, n := range l.nodes {
		l.records[id] = NodeRecord{State: Liveness(n.State), Since: time.UnixMilli(n.SinceMs), Heard: true, disks: l.disks, at: l.at}
	}
	missed := stateAfter(clustertime.Since(time.UnixMilli(l.reply.BeganMs)))
	for id, record := range l.records {
		switch {
		case l.nodes[id] != nil:
		case record.State == Up && l.at.Sub(record.at) >= downAfter: // too old to be evidence
			delete(l.records, id)
		case record.State < missed:
			record.State = missed
			record.Since = clustertime.Now()
			l.records[id] = record
		}
	}
}
