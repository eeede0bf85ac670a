package client

import "time"

// Repairs is the progress of placement groups that are moving to other disks. A
// slot is one shard position of a placement group.
type Repairs struct {
	GroupsDone  int        `json:"groups_done"` // groups with every shard on its assigned disk
	GroupsTotal int        `json:"groups_total"`
	SlotsMoving int        `json:"slots_moving"`
	SlotsLost   int        `json:"slots_lost"` // on disks that are out, and not yet reassigned
	CopiedBytes uint64     `json:"copied_bytes"`
	Backfills   []Backfill `json:"fills"`
	Pace
	Blockers []string `json:"waits"` // what delays the work, and how to resolve it
}

// Pace is the speed of backfill and the estimated time to finish.
type Pace struct {
	BytesPerSecond uint64 `json:"bytes_per_s"` // over the last ten seconds
	// Remaining is a lower and an upper estimate. It is empty if nothing has moved
	// in the last minute.
	Remaining []Seconds `json:"left_s,omitempty"`
}

// Backfill is the copying or rebuilding of one slot onto a disk.
type Backfill struct {
	Group       uint32    `json:"pg"` // the placement group
	Slot        uint32    `json:"slot"`
	Node        string    `json:"node"`
	Disk        uint32    `json:"disk"`
	Examined    uint64    `json:"blobs"`  // blobs examined so far
	Copied      uint64    `json:"copied"` // blobs copied so far
	CopiedBytes uint64    `json:"copied_bytes"`
	Blocker     string    `json:"waits,omitempty"`
	Started     time.Time `json:"started"`
}

// RepairBacklog counts the blobs that were acknowledged with shards missing.
type RepairBacklog struct {
	Blobs         uint64            `json:"blobs"`
	ByRedundancy  map[uint32]uint64 `json:"by_redundancy_left"` // blobs by remaining redundancy
	Oldest        *time.Time        `json:"oldest,omitempty"`   // when the oldest of them was written
	Reason        string            `json:"why,omitempty"`      // why they are not repaired yet
	UnknownGroups []uint32          `json:"unknown_groups"`     // Raft groups whose leader did not report
}

// DeleteQueue counts the deleted blobs that still take space.
type DeleteQueue struct {
	Waiting          uint64   `json:"waiting"` // not due yet
	Overdue          uint64   `json:"overdue"` // due, but a disk with a shard does not respond
	PayloadBytes     uint64   `json:"payload_bytes"`
	UncompactedBytes uint64   `json:"uncompacted_bytes"` // raw bytes of deleted shards
	Blockers         []string `json:"waits"`
}

// Jobs is the background work other than repairs and plans.
type Jobs struct {
	Backlog    Job `json:"debts"` // writing the shards of the RepairBacklog
	Deletes    Job `json:"deletes"`
	Orphans    Job `json:"orphans"`
	Scrub      Job `json:"scrub"`
	Compaction Job `json:"compaction"`
}

// Job is the cluster-wide progress of one kind of background work.
type Job struct {
	Unit      string    `json:"unit"`
	Done      uint64    `json:"done"`
	Total     uint64    `json:"total"` // 0 if no work is due
	PerSecond float64   `json:"per_s"`
	Remaining []Seconds `json:"left_s,omitempty"` // a lower and an upper estimate; empty while any part is stalled
	Blockers  []string  `json:"waits"`
}

// Reencoding is the progress of a change of erasure codes, in placement groups.
type Reencoding struct {
	Done     int      `json:"done"`
	Total    int      `json:"total"`
	Blockers []string `json:"waits"`
	Pace
}
