package client

import (
	"context"
	"time"
)

// ListDiskScrubs returns the scrub progress and findings of each disk.
func (c *Client) ListDiskScrubs(ctx context.Context) ([]DiskScrub, error) {
	return list[DiskScrub](ctx, c, newRequest("GET /v1/scrub"))
}

// ListMetadataScrubs returns the comparison of replicas for each Raft group.
func (c *Client) ListMetadataScrubs(ctx context.Context) ([]MetadataScrub, error) {
	return list[MetadataScrub](ctx, c, newRequest("GET /v1/scrub/metadata"))
}

// SetScrubSpeed starts scrubs at full speed, or returns them to their normal pace.
// A disk that cannot be reached is reported in its result, not as an error.
func (c *Client) SetScrubSpeed(ctx context.Context, req ScrubSpeedRequest) ([]ScrubSpeedResult, error) {
	return list[ScrubSpeedResult](ctx, c, newRequest("POST /v1/scrub").json(req))
}

// ScrubSpeedRequest selects disks and their scrub speed.
type ScrubSpeedRequest struct {
	Disks     []uint32 `json:"disks"` // empty means all disks and the metadata
	FullSpeed bool     `json:"full_speed"`
}

// ScrubSpeedResult is the outcome for one disk.
type ScrubSpeedResult struct {
	Disk  uint32 `json:"disk"`
	Error string `json:"error,omitempty"`
}

// ScrubState is the activity of a scrub.
type ScrubState string

// The states of a scrub.
const (
	ScrubPaced     ScrubState = "paced"
	ScrubFullSpeed ScrubState = "full-speed"
	ScrubIdle      ScrubState = "idle"    // the next pass is not due
	ScrubBlocked   ScrubState = "blocked" // stopped by an error
	ScrubUnknown   ScrubState = "unknown" // the disk does not report
)

// DiskScrub is the scrub of one disk.
type DiskScrub struct {
	Disk    uint32     `json:"disk"`
	Node    string     `json:"node"`
	State   ScrubState `json:"state"`
	Blocker string     `json:"waits,omitempty"`

	Interval       Seconds    `json:"interval_s"`
	Started        *time.Time `json:"began,omitempty"`     // start of the latest pass
	Completed      *time.Time `json:"completed,omitempty"` // of the latest complete pass
	DoneBytes      uint64     `json:"done_bytes"`
	TotalBytes     uint64     `json:"total_bytes"`
	BytesPerSecond float64    `json:"bytes_per_s"`      // including pauses
	Remaining      []Seconds  `json:"left_s,omitempty"` // a lower and an upper estimate

	Comparison IndexComparison `json:"comparison"`
	Journal    *JournalScrub   `json:"journal,omitempty"` // nil if the disk has no open journal

	Found            uint32         `json:"found"`           // findings over the disk's lifetime
	Findings         []ScrubFinding `json:"findings"`        // the most recent ones
	BadShards        uint64         `json:"bad_shards"`      // damaged or missing, and not yet replaced
	UnrepairedShards uint64         `json:"unmended_shards"` // bad shards whose repair failed
	Reason           string         `json:"why,omitempty"`   // why one of those repairs failed
	LostShards       uint64         `json:"lost_shards"`     // bad shards with too few good ones to rebuild from
	LostBlobs        []string       `json:"lost_blobs,omitempty"`
}

// IndexComparison is the comparison of a disk's index with those of the other disks
// in its placement groups, which finds missing shards.
type IndexComparison struct {
	Running     bool       `json:"running"`
	GroupsDone  uint32     `json:"groups_done"`
	GroupsTotal uint32     `json:"groups_total"`
	Completed   *time.Time `json:"completed,omitempty"` // every group was compared since this time
	Blocker     string     `json:"waits,omitempty"`
}

// ScrubFinding is damage that was found on a disk.
type ScrubFinding struct {
	At      time.Time `json:"at"`
	Segment string    `json:"segment,omitempty"` // a file in the disk's directory
	Offset  uint32    `json:"offset"`
	Shard   string    `json:"shard,omitempty"`
	Cause   string    `json:"cause"`
	FoundBy string    `json:"by"`
	Open    bool      `json:"open"` // neither repaired nor deleted yet
}

// JournalScrub is the scrub of a disk's journal since its node started.
type JournalScrub struct {
	Running    bool       `json:"running"`
	FullSpeed  bool       `json:"full_speed"`
	DoneBytes  uint64     `json:"done_bytes"`
	TotalBytes uint64     `json:"total_bytes"`
	Completed  *time.Time `json:"completed,omitempty"`
	Blocker    string     `json:"waits,omitempty"` // why the latest pass did not finish

	Found       uint32     `json:"found"`              // damaged ranges of records
	FoundAt     *time.Time `json:"found_at,omitempty"` // time of the latest finding
	LastFinding string     `json:"last,omitempty"`
	Damaged     uint32     `json:"damaged"`       // ranges not repaired yet
	Unrepaired  uint32     `json:"unrepaired"`    // ranges whose repair failed
	Reason      string     `json:"why,omitempty"` // why one of those repairs failed
	LostVolumes []string   `json:"lost_volumes,omitempty"`
}

// MetadataScrub is the comparison of the replicas of one Raft group.
type MetadataScrub struct {
	Group   uint32     `json:"group"`
	Name    string     `json:"name"`
	State   ScrubState `json:"state"`
	Blocker string     `json:"waits,omitempty"`

	Interval  Seconds        `json:"interval_s"`
	ReadBytes uint64         `json:"read_bytes"`          // by all replicas, in the running comparison
	Index     uint64         `json:"index"`               // the log index of the latest comparison, or 0
	Compared  *time.Time     `json:"compared,omitempty"`  // the latest comparison
	Completed *time.Time     `json:"completed,omitempty"` // the latest one that included every replica
	Replicas  []ReplicaScrub `json:"replicas"`
}

// ReplicaScrub is one replica in a [MetadataScrub].
type ReplicaScrub struct {
	Node string `json:"node"`
	// State is the result of the latest comparison, such as unchecked, left-out,
	// equal, differs, unreadable, replacing or replaced.
	State   string `json:"state"`
	Reason  string `json:"why,omitempty"`
	Blocker string `json:"waits,omitempty"` // why its metadata cannot be replaced

	Replaced       uint32     `json:"replaced"` // how often its metadata was replaced
	ReplacedAt     *time.Time `json:"replaced_at,omitempty"`
	ReplacedReason string     `json:"replaced_why,omitempty"`
}
