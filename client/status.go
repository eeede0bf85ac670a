package client

import (
	"context"
	"time"
)

// Status returns the health of the cluster, as this node sees it.
func (c *Client) Status(ctx context.Context) (*Status, error) {
	return fetch[Status](ctx, c, newRequest("GET /v1/status"))
}

// RecentStatus is [Client.Status] for callers that poll. Where a status takes more than a second to
// compute, as in a large cluster, it returns the previous one at once. [Status.At] tells its age.
func (c *Client) RecentStatus(ctx context.Context) (*Status, error) {
	return fetch[Status](ctx, c, newRequest("GET /v1/status/recent"))
}

// ListZones returns the zones with their nodes and disks.
func (c *Client) ListZones(ctx context.Context) ([]Zone, error) {
	return list[Zone](ctx, c, newRequest("GET /v1/nodes"))
}

// Doctor runs every health check and returns the results.
func (c *Client) Doctor(ctx context.Context) ([]CheckResult, error) {
	return list[CheckResult](ctx, c, newRequest("GET /v1/doctor"))
}

// Live succeeds while the process serves requests. It needs no token.
func (c *Client) Live(ctx context.Context) error {
	return c.exec(ctx, newRequest("GET /healthz"))
}

// Ready succeeds while every Raft group has a quorum and a leader. It needs no token.
func (c *Client) Ready(ctx context.Context) error {
	return c.exec(ctx, newRequest("GET /readyz"))
}

// Seconds is a duration that JSON encodes as a number of seconds.
type Seconds float64

// Duration converts s to a time.Duration.
func (s Seconds) Duration() time.Duration { return time.Duration(float64(s) * float64(time.Second)) }

// Verdict summarizes the health of a cluster.
type Verdict string

// The verdicts.
const (
	VerdictHealthy     Verdict = "healthy"
	VerdictDegraded    Verdict = "degraded"    // serving, with less redundancy than intended
	VerdictUnavailable Verdict = "unavailable" // some data cannot be read or written
	VerdictForming     Verdict = "forming"     // a new cluster is waiting for its nodes
)

// Severity is the urgency of a [Condition].
type Severity string

// The severities, from low to high.
const (
	SeverityInfo     Severity = "info"
	SeverityWarning  Severity = "warning"  // redundancy is reduced, or soon will be
	SeverityCritical Severity = "critical" // reads or writes fail, or are about to
)

// Status is the health of a cluster.
type Status struct {
	Verdict    Verdict     `json:"verdict"`
	Summary    string      `json:"summary"`
	Conditions []Condition `json:"conditions"`

	// Headline says what is wrong, what clients notice, and what further failures would do.
	Headline string `json:"headline"`
	// Problems are the warnings and critical conditions, sorted under their causes.
	Problems []Problem `json:"problems"`

	Cluster string    `json:"cluster"` // the ID in hex; empty before bootstrap
	At      time.Time `json:"at"`
	From    string    `json:"from"`  // the node that responded
	Epoch   uint64    `json:"epoch"` // the version of the cluster map
	// LivenessAge is the age of the node states. It grows while the root Raft group
	// has no leader.
	LivenessAge Seconds `json:"liveness_age_s"`

	Zones    []Zone         `json:"zones"`
	Data     DataHealth     `json:"data"`
	Metadata MetadataHealth `json:"metadata"`
	Capacity Capacity       `json:"space"`
	Repairs  Repairs        `json:"repairs"`
	Backlog  RepairBacklog  `json:"debts"`
	Deletes  DeleteQueue    `json:"deletes"`
	Jobs     Jobs           `json:"jobs"`
	Names    map[string]int `json:"names"` // entries of the name registry, by kind

	Reencoding *Reencoding    `json:"reencoding,omitempty"` // nil unless one is in progress
	Offsite    *OffsiteStatus `json:"offsite,omitempty"`    // nil without an off-site backup
}

// Condition is a problem that a health check found.
type Condition struct {
	Name      string     `json:"name"` // stable, so alerts can match on it
	Severity  Severity   `json:"severity"`
	Since     *time.Time `json:"since,omitempty"` // nil if unknown
	Message   string     `json:"what"`
	Affected  []string   `json:"affected"` // nodes, disks or groups
	Remedy    string     `json:"next"`     // what to do next
	BlocksIO  bool       `json:"stops"`    // reads or writes fail because of it
	Impending bool       `json:"later"`    // it has no effect yet, and does not change the verdict
}

// Problem is a cause, with the conditions that follow from it. It has the severity of the worst of them.
type Problem struct {
	Condition
	Consequences []Condition `json:"consequences,omitempty"`
}

// CheckResult is the result of one health check.
type CheckResult struct {
	Name       string      `json:"name"`
	OK         bool        `json:"ok"`
	Message    string      `json:"what"` // what the check found, even if it passed
	Conditions []Condition `json:"conditions"`
	// Listeners is set for the check "listeners", which passes even if it has a warning.
	Listeners []Listener `json:"listeners,omitempty"`
	// UnlistedNodes did not report their listeners. They are down or starting.
	UnlistedNodes []string `json:"unlisted_nodes,omitempty"`
}

// Listener is an address that some nodes serve in the same way.
type Listener struct {
	Name           string   `json:"name"` // its setting: listen, s3, nbd, files or admin
	Address        string   `json:"address"`
	Reach          string   `json:"reach"`          // "local users", "one network" or "all networks"
	TLS            string   `json:"tls"`            // "required", "from other hosts", "optional" or "none"
	Authentication string   `json:"authentication"` // in words, or "none"
	Acknowledged   bool     `json:"acknowledged"`   // the setting acknowledge_no_tls accepts that it has no TLS
	Nodes          []string `json:"nodes"`
}

// Zone is a failure domain.
type Zone struct {
	Name  string `json:"name"`
	State string `json:"state"` // up, degraded (some nodes are down) or down
	Nodes []Node `json:"nodes"`
}

// Node is a member of the cluster.
type Node struct {
	ID          uint32     `json:"id"`
	Name        string     `json:"name"`
	Zone        string     `json:"zone"`
	State       string     `json:"state"` // up, suspect, down or unknown
	Since       *time.Time `json:"since,omitempty"`
	Reachable   bool       `json:"answers"`         // it responded during this call
	Error       string     `json:"error,omitempty"` // why it did not
	Build       string     `json:"build"`
	Addr        string     `json:"addr,omitempty"` // for RPC between nodes
	S3          string     `json:"s3,omitempty"`
	Admin       string     `json:"admin,omitempty"`
	Started     *time.Time `json:"started,omitempty"`
	ClockOffset Seconds    `json:"clock_off_s"` // its clock minus that of the responding node
	Replicas    []uint32   `json:"replicas"`    // the Raft groups assigned to it
	Leads       []uint32   `json:"leads"`       // the Raft groups that it leads
	Disks       []Disk     `json:"disks"`
}

// Disk is a directory in which a node stores shards.
type Disk struct {
	ID        uint32     `json:"id"`
	Path      string     `json:"path,omitempty"`
	State     string     `json:"state"`           // in, draining, out or retired
	Health    string     `json:"health"`          // healthy, slow, full, hung, failed or unknown
	Reason    string     `json:"why,omitempty"`   // explains Health
	Since     *time.Time `json:"since,omitempty"` // when State last changed
	Class     string     `json:"class"`
	Bytes     uint64     `json:"bytes"`
	Used      uint64     `json:"used"`
	Free      uint64     `json:"free"`
	Shards    uint64     `json:"shards"`
	BadShards uint64     `json:"bad_shards"`
	Journal   string     `json:"journal,omitempty"` // ok, full or missing; empty if unknown

	Device string `json:"device,omitempty"` // the drive, such as /dev/sdb; empty if unknown
	Serial string `json:"serial,omitempty"` // its serial number; empty if unknown
	// Fill is the share of Bytes that is not free, from 0 to 1; nil if unknown.
	Fill *float64 `json:"fill,omitempty"`
	// Latency is how long a recent write of one block took, with its sync; 0 if unknown.
	Latency Seconds `json:"latency_s,omitempty"`
	// Released is set if the node has closed the disk, so that it can be unmounted.
	Released bool `json:"released,omitempty"`
}

// DataHealth describes the failures that stored data can still survive.
type DataHealth struct {
	Margin   string            `json:"margin"` // in words, for the worst data of the standard class
	Policies []PlacementPolicy `json:"policies"`
}

// PlacementPolicy is an erasure code and the state of its placement groups.
type PlacementPolicy struct {
	ID            uint16  `json:"id"`
	Code          string  `json:"code"`
	Class         string  `json:"class"`
	Zone          string  `json:"zone,omitempty"` // the zone of the one-zone class
	Label         string  `json:"label"`
	State         string  `json:"state"`
	Overhead      float64 `json:"overhead"`       // raw bytes per byte of payload
	Guarantee     string  `json:"promise"`        // the failures that it survives when healthy
	Margin        string  `json:"margin"`         // the failures that it survives now
	SurvivesZones int     `json:"survives_zones"` // Margin, as a number of zones
	SurvivesNodes int     `json:"survives_nodes"` // and of nodes in addition to those zones

	Groups             int      `json:"groups"`
	GroupsByRedundancy []int    `json:"groups_by_redundancy_left"` // indexed by remaining redundancy
	GroupsMoving       int      `json:"groups_moving"`
	GroupsUnreadable   int      `json:"groups_unreadable"`
	WorstGroups        []uint32 `json:"worst_groups"`
}

// MetadataHealth is the state of the Raft groups.
type MetadataHealth struct {
	Margin string      `json:"margin"` // in words, for the weakest group
	Groups []RaftGroup `json:"groups"`

	// MajorityZone holds the majority of the voters of every group, in a cluster of two zones.
	MajorityZone string `json:"majority_zone,omitempty"`
}

// RaftGroup is the state of the root Raft group or of a metadata group.
type RaftGroup struct {
	ID       uint32        `json:"id"`
	Name     string        `json:"name"`   // such as "root" or "meta 1"
	Leader   string        `json:"leader"` // empty if there is none
	Term     uint64        `json:"term"`
	Quorum   bool          `json:"quorum"`   // a majority of the voters responds
	Readable bool          `json:"readable"` // a majority responds, or half of four or six voters
	Margin   string        `json:"margin"`
	Replicas []RaftReplica `json:"replicas"`

	// MajorityZone holds the majority of its voters, in a cluster of two zones.
	MajorityZone string `json:"majority_zone,omitempty"`
}

// RaftReplica is one voter of a Raft group.
type RaftReplica struct {
	Node string `json:"node"`
	Zone string `json:"zone"`
	// State is leader, follower, learner (not voting yet), silent (unreachable), missing, halted, muted
	// (non-voting until it has caught up), hung (its disk completes no writes), or stalled (its node
	// lacks file descriptors, memory or quota).
	State   string `json:"state"`
	Reason  string `json:"why,omitempty"`
	Applied uint64 `json:"applied"` // the index of the last applied log entry
	Lag     uint64 `json:"behind"`  // entries that the leader has applied and this replica has not
}

// Capacity is the space of the disks that are in service, in bytes.
type Capacity struct {
	Raw         uint64  `json:"raw"`
	Used        uint64  `json:"used"`
	Free        uint64  `json:"free"`
	Fullest     float64 `json:"fullest"`     // the used fraction of the fullest disk
	Usable      uint64  `json:"usable"`      // payload that fits, in the standard code
	Overhead    float64 `json:"overhead"`    // raw bytes per byte of payload, in the standard code
	Reclaimable uint64  `json:"reclaimable"` // awaiting deletion or compaction
	// UsableTotal is Usable and the payload of the used space together.
	UsableTotal uint64 `json:"usable_total"`
	// Provisioned is the sum of the sizes of all volumes. It is 0 while they cannot be listed.
	Provisioned uint64 `json:"provisioned,omitempty"`
}
