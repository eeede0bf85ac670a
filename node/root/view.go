package root

import (
	"encoding/binary"
	"sync"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// View is a copy of the root's rows in memory. Every node has one: root
// replicas fill it from their log, the others from a replica by [Client]. It
// lags behind the root by milliseconds, or, while the root has no leader,
// stands still: all that data paths need goes on from the last copy.
//
// Rows that a View returns are shared and must not be changed.
type View struct {
	mu      sync.RWMutex
	epoch   uint64
	changed chan struct{} // closed when epoch grows

	cluster  *pb.ClusterRow
	plan     *pb.PlanRow
	nodes    map[placement.NodeID]*pb.NodeRow
	disks    map[placement.DiskID]*pb.DiskRow
	policies map[placement.PolicyID]*placement.Policy
	pgs      map[placement.PGID]*placement.PG
	groups   map[uint32]*pb.GroupRow
	ranges   map[store.NS][]*pb.RangeRow // ordered by start
	reshaped map[store.NS]struct{}       // whose ranges have changed since their creation
	copied   map[store.NS]bool           // whose list of ranges no reader has yet
	names    map[store.NameKind]map[string]*pb.NameRow
	owned    map[ownerKind][]string // names, in order
	pgEpoch  uint64                 // epoch of the last change of policies, groups or disks

	accessChanges uint64 // see [View.AccessChanges]
	observer      func(Change)
}

// NewView returns a view without rows, at epoch 0.
func NewView() *View {
	v := &View{changed: make(chan struct{})}
	v.resetLocked()
	return v
}

func (v *View) resetLocked() {
	v.cluster = &pb.ClusterRow{}
	v.plan = nil
	v.nodes = map[placement.NodeID]*pb.NodeRow{}
	v.disks = map[placement.DiskID]*pb.DiskRow{}
	v.policies = map[placement.PolicyID]*placement.Policy{}
	v.pgs = map[placement.PGID]*placement.PG{}
	v.groups = map[uint32]*pb.GroupRow{}
	v.ranges = map[store.NS][]*pb.RangeRow{}
	v.reshaped = map[store.NS]struct{}{}
	v.copied, v.owned = map[store.NS]bool{}, map[ownerKind][]string{}
	v.names = map[store.NameKind]map[string]*pb.NameRow{}
}

// Update applies rows and moves to epoch; full means that they are all there
// are. An older epoch changes nothing.
func (v *View) Update(rows []*pb.Row, epoch uint64, full bool) error {
	v.mu.Lock()
	defer v.mu.Unlock()
	if epoch < v.epoch || epoch == v.epoch && !full {
		return nil
	}
	if full {
		v.resetLocked()
		v.accessChanges++
		v.notifyLocked(Change{All: true})
	}
	defer func() { v.copied = map[store.NS]bool{} }()
	for _, r := range rows {
		if err := v.setLocked(r); err != nil {
			return err
		}
	}
	v.epoch = epoch
	close(v.changed)
	v.changed = make(chan struct{})
	return nil
}

// setLocked takes over one row.
func (v *View) setLocked(r *pb.Row) error {
	if len(r.Key) == 0 {
		return store.Errorf(store.KindCorrupt, "update map", "empty key")
	}
	k := r.Key[1:]
	switch r.Key[0] {
	case colCluster:
		row := &pb.ClusterRow{}
		v.cluster = row
		return decodeRow(r.Value, row)
	case colPlan:
		v.plan = &pb.PlanRow{}
		return decodeRow(r.Value, v.plan)
	case colNode:
		return setRow(v.nodes, placement.NodeID(be32(k)), r, &pb.NodeRow{})
	case colDisk:
		v.pgEpoch++
		return setRow(v.disks, placement.DiskID(be32(k)), r, &pb.DiskRow{})
	case colGroup:
		return setRow(v.groups, be32(k), r, &pb.GroupRow{})
	case colPolicy:
		v.pgEpoch++
		return setDecoded(v.policies, placement.PolicyID(be32(append([]byte{0, 0}, k...))), r, placement.DecodePolicy)
	case colPG:
		v.pgEpoch++
		return setDecoded(v.pgs, placement.PGID(be32(k)), r, placement.DecodePG)
	case colRange:
		return v.setRangeLocked(r)
	case colName:
		return v.setNameLocked(r)
	}
	return nil // counters and the epoch are the root's own
}

func be32(b []byte) uint32 {
	if len(b) != 4 {
		return 0
	}
	return binary.BigEndian.Uint32(b)
}

// Epoch returns the epoch of the rows, and a channel that is closed when it
// grows.
func (v *View) Epoch() (uint64, <-chan struct{}) {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.epoch, v.changed
}
