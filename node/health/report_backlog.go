package health

import (
	"time"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// backlogTime is how long a node reads repair backlogs for one report.
	backlogTime = AskTime / 4
	// backlogBatch is how many entries are read between two looks at the clock. A shorter backlog
	// is always read whole.
	backlogBatch = 4096
)

// readBacklog reads the repair backlog of a replica as it is now. A leader applies a command
// before it acknowledges it, so its backlog covers every acknowledged blob.
func readBacklog(g *raftgroup.Group, deadline time.Time) *pb.BacklogReport {
	r := &pb.BacklogReport{Incomplete: true}
	if g.Stalled() {
		return r // a read could wait for as long as the stall lasts
	}
	rows, err := g.ReadLocal()
	if err != nil {
		return r // the replica's report says that it is halted or quarantined
	}
	defer rows.Close()
	kinds, read := missingKinds{}, 0
	for debt, err := range meta.Debts(rows, store.BlobID{}) {
		read++
		if err != nil || read%backlogBatch == 0 && time.Now().After(deadline) {
			return r
		}
		r.Missing = kinds.add(r.Missing, debt.Blob, debt.Missing)
	}
	r.Incomplete = false
	return r
}

// MissingShards summarizes blobs that lack shards for a report.
func MissingShards(blobs []store.Placed) (summary []*pb.MissingShards) {
	kinds := missingKinds{}
	for _, b := range blobs {
		summary = kinds.add(summary, b.Blob, b.Missing)
	}
	return summary
}

// missingKinds indexes a summary by placement group and missing slots.
type missingKinds map[[2]uint32]*pb.MissingShards

// add counts a blob in a summary, and returns the summary.
func (kinds missingKinds) add(summary []*pb.MissingShards, blob store.BlobID, slots uint16) []*pb.MissingShards {
	created := int64(store.TimeOf(store.Epoch2020)) + 1000*int64(blob.Created())
	kind := [2]uint32{blob.PG(), uint32(slots)}
	m := kinds[kind]
	if m == nil {
		m = &pb.MissingShards{Pg: blob.PG(), Slots: uint32(slots), OldestMs: created}
		kinds[kind] = m
		summary = append(summary, m)
	}
	m.Blobs++
	m.OldestMs = min(m.OldestMs, created)
	return summary
}

// damagedSlots returns, by placement group, a bit for each slot that has one of the shards.
func damagedSlots(shards []disk.ShardID) map[uint32]uint32 {
	slots := map[uint32]uint32{}
	for _, s := range shards {
		_, slot := placement.SplitIndex(s.Index)
		slots[s.Blob.PG()] |= 1 << slot
	}
	return slots
}
