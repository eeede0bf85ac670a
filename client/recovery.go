package client

import "context"

// PlanOutage predicts what happens if zones, nodes or disks fail. It changes nothing.
func (c *Client) PlanOutage(ctx context.Context, req OutageRequest) (*Outage, error) {
	return fetch[Outage](ctx, c, newRequest("POST /v1/plan/outage").json(req))
}

// RemoveNode permanently removes a node that is drained or lost.
func (c *Client) RemoveNode(ctx context.Context, node string) (*NodeAction, error) {
	return fetch[NodeAction](ctx, c, newRequest("DELETE /v1/nodes/{name}", node))
}

// PlanRecovery shows what [Client.Recover] would do. It needs no quorum.
func (c *Client) PlanRecovery(ctx context.Context, req RecoveryRequest) (*RecoveryPlan, error) {
	return fetch[RecoveryPlan](ctx, c, newRequest("POST /v1/plan/recover").json(req))
}

// Recover permanently removes lost nodes and makes a working cluster from the others. It needs no
// quorum, and can be repeated after any error.
func (c *Client) Recover(ctx context.Context, req RecoveryRequest) (*RecoveryPlan, error) {
	return fetch[RecoveryPlan](ctx, c, newRequest("POST /v1/recover").json(req))
}

// OutageRequest names the zones and nodes that fail, and the disks as "disk:NUMBER".
type OutageRequest struct {
	Without []string `json:"without"`
}

// Outage is the predicted result of a failure. Nodes that are down count as failed too.
type Outage struct {
	Nodes    []string     `json:"nodes"`
	Disks    []uint32     `json:"disks,omitempty"` // those that were named by number
	Readable bool         `json:"readable"`        // all data and metadata
	Writable bool         `json:"writable"`        // all metadata, and the standard class
	Parts    []OutagePart `json:"parts"`
	// Nines is the lowest modelled durability of the standard class and the Raft groups, for a year in
	// which nothing that failed is replaced. It is 0 if some of them cannot be read.
	Nines float64 `json:"nines"`

	RebuildBytes int64   `json:"rebuild_bytes"`
	WaitingBytes int64   `json:"waiting_bytes"`    // of RebuildBytes, those that need new nodes
	MinDuration  Seconds `json:"at_least_seconds"` // at the backfill rate limit
}

// OutagePart is a Raft group or a placement policy during an outage.
type OutagePart struct {
	Name     string `json:"name"`
	Readable bool   `json:"readable"`
	Writable bool   `json:"writable"`
	State    string `json:"state"`
}

// RecoveryRequest names the nodes that are lost for good.
type RecoveryRequest struct {
	Lost       []string `json:"lost"`
	AcceptLoss bool     `json:"accept_loss,omitempty"` // recover even if the plan has losses
}

// RecoveryPlan is what a recovery does, or did.
type RecoveryPlan struct {
	Lost      []string        `json:"lost"`
	Survivors []string        `json:"survivors"`
	Groups    []GroupRecovery `json:"groups"`
	Losses    []string        `json:"losses"` // what this run may lose; empty if nothing
	// Generation is the one that the recovery begins because log entries may be lost, or 0. Garbage
	// collection is then held until [Client.AcceptRestore].
	Generation uint8 `json:"generation,omitempty"`
	// Finalizes says that the recovery also finalizes the upgrade, because a generation needs that.
	Finalizes bool `json:"finalizes,omitempty"`
	// CollectionHeld says that a recovery with loss or a restore, this one or an earlier one, waits
	// for [Client.AcceptRestore].
	CollectionHeld bool `json:"collection_held,omitempty"`
	// VolumesAtRisk may lose flushed writes, because no remaining disk has a part of their journal.
	VolumesAtRisk []string `json:"volumes_at_risk,omitempty"`
	// VolumesImpaired keep their flushed writes. As after a power failure, they may lose later ones.
	VolumesImpaired []string `json:"volumes_impaired,omitempty"`
	Done            bool     `json:"done"`
}

// GroupRecovery is the part of a recovery for one Raft group.
type GroupRecovery struct {
	Name string `json:"name"`
	// Action is keep (a majority survives), rebuild (the survivors have every acknowledged write)
	// or salvage (the latest writes may be missing).
	Action    string `json:"action"`
	Voters    int    `json:"voters"`
	Surviving int    `json:"surviving"`
	From      string `json:"from,omitempty"` // the node with the most advanced log
	Index     uint64 `json:"index"`          // of that log's last entry
}
