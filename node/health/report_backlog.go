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
	rows, err := g.ReadLocal()
	if err != nil {
		return r // the replica's report says that it is halted or quarantined
	}
	defer rows.Close()
	type kind struct {
		pg    uint32
		slots uint16
	}
	kinds, read := map[kind]*pb.MissingShards{}, 0
	for debt, err := range meta.Debts(rows, store.BlobID{}) {
		read++
		if err != nil || read%backlogBatch == 0 && time.Now().After(deadline) {
			return r
		}
		created := int64(store.TimeOf(store.Epoch2020)) + 1000*int64(debt.Blob.Created())
		k := kind{debt.Blob.PG(), debt.Missing}
		m := kinds[k]
		if m == nil {
			m = &pb.MissingShards{Pg: k.pg, Slots: uint32(k.slots), OldestMs: created}
			kinds[k] = m
			r.Missing = append(r.Missing, m)
		}
		m.Blobs++
		m.OldestMs = min(m.OldestMs, created)
	}
	r.Incomplete = false
	return r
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
