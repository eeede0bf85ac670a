package client

import (
	"context"
	"time"
)

// Plan estimates a change of the topology without applying it.
func (c *Client) Plan(ctx context.Context, change TopologyChange) (*Plan, error) {
	return fetch[Plan](ctx, c, newRequest("POST /v1/plan").json(change))
}

// Apply starts a change of the topology. [Client.PlanProgress] follows it.
func (c *Client) Apply(ctx context.Context, change TopologyChange) (*Plan, error) {
	return fetch[Plan](ctx, c, newRequest("POST /v1/apply").json(change))
}

// PlanReencode estimates a change to wider erasure codes without applying it.
func (c *Client) PlanReencode(ctx context.Context) (*Plan, error) {
	return fetch[Plan](ctx, c, newRequest("POST /v1/plan/reencode"))
}

// ApplyReencode starts a change to wider erasure codes.
func (c *Client) ApplyReencode(ctx context.Context) (*Plan, error) {
	return fetch[Plan](ctx, c, newRequest("POST /v1/apply/reencode"))
}

// PlanProgress returns the progress of the plan that was applied last.
func (c *Client) PlanProgress(ctx context.Context) (*PlanProgress, error) {
	return fetch[PlanProgress](ctx, c, newRequest("GET /v1/plan"))
}

// AddDisk gives a running node another disk.
func (c *Client) AddDisk(ctx context.Context, req AddDiskRequest) (*AddedDisk, error) {
	return fetch[AddedDisk](ctx, c, newRequest("POST /v1/disks").json(req))
}

// ReplaceDisk formats an empty directory in place of a missing disk.
func (c *Client) ReplaceDisk(ctx context.Context, req ReplaceDiskRequest) (*ReplacedDisk, error) {
	return fetch[ReplacedDisk](ctx, c, newRequest("POST /v1/disks/replace").json(req))
}

// CreateJoinToken returns a token with which new nodes join the cluster. validFor
// must be between one second and 30 days.
func (c *Client) CreateJoinToken(ctx context.Context, validFor time.Duration) (*JoinToken, error) {
	return fetch[JoinToken](ctx, c, newRequest("POST /v1/token").json(map[string]int64{"valid_s": int64(validFor / time.Second)}))
}

// KillNode stops a node of a development cluster as if it had crashed.
func (c *Client) KillNode(ctx context.Context, node string) (*NodeAction, error) {
	return fetch[NodeAction](ctx, c, newRequest("POST /v1/nodes/{name}/kill", node))
}

// StartNode restarts a killed node of a development cluster.
func (c *Client) StartNode(ctx context.Context, node string) (*NodeAction, error) {
	return fetch[NodeAction](ctx, c, newRequest("POST /v1/nodes/{name}/start", node))
}

// KillZone kills all nodes in a zone of a development cluster.
func (c *Client) KillZone(ctx context.Context, zone string) (*NodeAction, error) {
	return fetch[NodeAction](ctx, c, newRequest("POST /v1/zones/{name}/kill", zone))
}

// StartZone restarts the nodes in a zone of a development cluster.
func (c *Client) StartZone(ctx context.Context, zone string) (*NodeAction, error) {
	return fetch[NodeAction](ctx, c, newRequest("POST /v1/zones/{name}/start", zone))
}

// TopologyChange is a change in addition to rebalancing, which every plan includes.
// Drains of earlier plans continue. Nodes are given by name and disks by number.
type TopologyChange struct {
	Drain  []string `json:"drain,omitempty"`
	Cancel []string `json:"cancel,omitempty"` // drains to cancel
	// With is a node in the same zone that replaces the node in Drain and takes
	// over its Raft replicas.
	With    string `json:"with,omitempty"`
	OneZone string `json:"one_zone,omitempty"` // the zone for new blobs of the one-zone class
	// AcceptLessProtection lets Apply carry out a plan that has NeedsConsent set.
	AcceptLessProtection bool `json:"accept_less_protection,omitempty"`
}

// Plan is the work that a change requires. A slot is one shard position of a
// placement group. Byte counts are estimates from the mean size of a slot.
type Plan struct {
	Slots       int           `json:"slots"`       // to move
	IdealSlots  int           `json:"ideal_slots"` // the fewest moves that would balance the disks
	Bytes       int64         `json:"bytes"`
	IdealBytes  int64         `json:"ideal_bytes"`
	MinDuration Seconds       `json:"at_least_seconds"` // at the backfill rate limit
	Disks       []DiskShare   `json:"disks"`            // the disks whose share changes
	Replicas    []ReplicaMove `json:"votes"`

	NewPolicies []string       `json:"opens,omitempty"` // each a code and the failures that it survives
	Reencode    []PolicyChange `json:"reencode,omitempty"`
	CanWiden    bool           `json:"can_widen,omitempty"` // ApplyReencode would change policies

	Losses []ProtectionLoss `json:"losses,omitempty"`
	// NeedsConsent is set if the plan shrinks the cluster at the cost of Losses. Apply
	// then fails with KindConflict unless the change has AcceptLessProtection.
	NeedsConsent bool `json:"needs_consent,omitempty"`
}

// ProtectionLoss is protection that a plan gives up.
type ProtectionLoss struct {
	Of     string `json:"of"`     // a class of data, or the reads or writes of metadata
	Before string `json:"before"` // the failures that it survives, in words
	After  string `json:"after"`
}

// DiskShare is the number of slots on a disk before and after a plan.
type DiskShare struct {
	Node   string `json:"node"`
	Disk   uint32 `json:"disk"`
	Before int    `json:"before"`
	After  int    `json:"after"`
}

// ReplicaMove is a replica of a Raft group that moves to another node.
type ReplicaMove struct {
	Group string `json:"group"`
	From  string `json:"from"`
	To    string `json:"to"` // empty if the group will have one voter less
}

// PolicyChange is a placement policy that a plan replaces. Byte counts are raw
// bytes, estimated from a sample.
type PolicyChange struct {
	From     string `json:"from"`
	To       string `json:"to"`
	Groups   int    `json:"groups"`
	Bytes    int64  `json:"bytes"`
	NewBytes int64  `json:"new_bytes"`

	FromClass string `json:"from_class"`
	ToClass   string `json:"to_class"` // another one if the cluster can no longer offer FromClass
}

// PlanProgress is the progress of a plan, in slots.
type PlanProgress struct {
	Plan     uint64   `json:"plan"`     // its number; 0 if none was applied
	Complete bool     `json:"complete"` // nothing is left to move, and all drains are safe
	Done     int      `json:"done"`
	Total    int      `json:"total"` // changes if disks are added or lost meanwhile
	Ideal    int      `json:"ideal"`
	Blockers []string `json:"waits"` // what keeps slots from moving
	Drains   []Drain  `json:"drains"`
	Pace

	Reencoding *Reencoding `json:"reencoding,omitempty"`
}

// Drain is a node or disk that is being emptied.
type Drain struct {
	Name     string   `json:"name"`  // such as "node a1" or "disk 3"
	Safe     bool     `json:"safe"`  // it can be switched off
	Blockers []string `json:"waits"` // why it cannot
}

// AddDiskRequest describes a new disk.
type AddDiskRequest struct {
	Node  string `json:"node"`
	Path  string `json:"path"`            // of an empty directory on that node; absolute
	Class string `json:"class,omitempty"` // ssd (the default), hdd or archive
	Bytes int64  `json:"bytes,omitempty"` // 0 means the size of its filesystem
}

// AddedDisk is the result of [Client.AddDisk].
type AddedDisk struct {
	Node string `json:"node"`
	Path string `json:"path"`
	Disk uint32 `json:"disk"`
}

// ReplaceDiskRequest identifies a disk by its node and its configured path.
type ReplaceDiskRequest struct {
	Node  string `json:"node"`
	Path  string `json:"path"`
	Force bool   `json:"force"` // replace it even if some data cannot be read without it
}

// ReplacedDisk describes a newly formatted disk.
type ReplacedDisk struct {
	Node             string `json:"node"`
	Path             string `json:"path"`
	Disk             uint32 `json:"disk"`
	Replaces         uint32 `json:"replaces,omitempty"`
	GroupsUnreadable int    `json:"groups_unreadable"` // placement groups that cannot be rebuilt without the old disk
}

// JoinToken lets nodes join the cluster until it expires.
type JoinToken struct {
	Token   string    `json:"token"`
	Expires time.Time `json:"expires"`
}

// NodeAction lists the nodes that were killed, started or removed.
type NodeAction struct {
	Action string   `json:"action"` // kill, start or remove
	Nodes  []string `json:"nodes"`
}
