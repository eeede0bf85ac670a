package client

import "context"

// UpgradeStatus returns the cluster version and the versions of all nodes and mounts.
func (c *Client) UpgradeStatus(ctx context.Context) (*UpgradeStatus, error) {
	return fetch[UpgradeStatus](ctx, c, newRequest("GET /v1/upgrade"))
}

// FinalizeUpgrade raises the cluster version to the newest that any node knows. It fails with
// [KindConflict] unless all nodes know that version. It cannot be undone, and is safe to repeat.
func (c *Client) FinalizeUpgrade(ctx context.Context) (*UpgradeStatus, error) {
	return fetch[UpgradeStatus](ctx, c, newRequest("POST /v1/upgrade/finalize"))
}

// OKToStop reports whether a node can stop now without interrupting clients.
func (c *Client) OKToStop(ctx context.Context, node string) (*StopCheck, error) {
	return fetch[StopCheck](ctx, c, newRequest("GET /v1/nodes/{name}/ok-to-stop", node))
}

// UpgradeStatus describes the progress of an upgrade.
type UpgradeStatus struct {
	// State is finalized, upgrading (some nodes do not know Target) or ready (all do).
	State   string `json:"state"`
	Version uint32 `json:"cluster_version"` // the formats that nodes write
	Target  uint32 `json:"target_version"`  // the newest that any node knows

	Nodes  []NodeVersion  `json:"nodes"`
	Mounts []MountVersion `json:"mounts"`
	// MountsError says why Mounts may be incomplete.
	MountsError string `json:"mounts_error,omitempty"`
}

// NodeVersion is the binary that a node had at its last start.
type NodeVersion struct {
	Name       string `json:"name"`
	Zone       string `json:"zone"`
	Up         bool   `json:"up"`
	Build      string `json:"build"`
	MinVersion uint32 `json:"min_version"`
	MaxVersion uint32 `json:"max_version"`
}

// MountVersion is the binary of a filesystem mount.
type MountVersion struct {
	Filesystem string `json:"filesystem"`
	Host       string `json:"host"`
	Build      string `json:"build"`
}

// StopCheck is the result of [Client.OKToStop].
type StopCheck struct {
	Node    string   `json:"node"`
	OK      bool     `json:"ok"`
	Reasons []string `json:"reasons"` // why not
}
