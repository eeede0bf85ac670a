package client

import "context"

// ListNFSExports returns the filesystems that are exported over NFS. It leaves out those whose policy the
// caller may not read.
func (c *Client) ListNFSExports(ctx context.Context) ([]NFSExport, error) {
	return list[NFSExport](ctx, c, newRequest("GET /v1/nfs-exports"))
}

// GetNFSExport returns whether, where and to whom a filesystem is exported over NFS.
func (c *Client) GetNFSExport(ctx context.Context, fs string) (*NFSExport, error) {
	return fetch[NFSExport](ctx, c, newRequest("GET /v1/files/{fs}/nfs", fs))
}

// UpdateNFSExport changes a filesystem's NFS switch and its policy, in one atomic step.
func (c *Client) UpdateNFSExport(ctx context.Context, fs string, update NFSExportUpdate) (*NFSExport, error) {
	return fetch[NFSExport](ctx, c, newRequest("PATCH /v1/files/{fs}/nfs", fs).json(update))
}

// NFSExport says who may mount a filesystem over NFS.
type NFSExport struct {
	Filesystem string    `json:"filesystem"`
	Enabled    bool      `json:"enabled"`
	Rules      []NFSRule `json:"rules"`
	// OtherStatements names the other statements of the filesystem policy that may admit anonymous clients.
	OtherStatements []string `json:"other_statements,omitempty"`
	// DenyStatements names those that may refuse them in spite of a rule.
	DenyStatements []string `json:"deny_statements,omitempty"`
	// Address is the responding node's nfs_advertise or NFS listener, and MountCommand uses it. Both are empty if it has no listener.
	Address      string `json:"address,omitempty"`
	MountCommand string `json:"mount_command,omitempty"`
}

// NFSRule is a statement of the filesystem policy that admits the clients of a network.
type NFSRule struct {
	Network     string `json:"network"` // an IP address or a CIDR prefix
	ReadOnly    bool   `json:"read_only,omitempty"`
	Root        bool   `json:"root,omitempty"`         // uid 0 is not mapped to 65534
	AccessPoint string `json:"access_point,omitempty"` // the only one that the network may mount
	// Dangling is set in replies if that access point was deleted, so that the rule admits nobody.
	Dangling bool `json:"dangling,omitempty"`
}

// NFSExportUpdate changes an export. Zero fields are not changed.
type NFSExportUpdate struct {
	Enabled *bool     `json:"enabled,omitempty"` // false also removes all rules
	Allow   []NFSRule `json:"allow,omitempty"`   // each replaces the rule of its network and access point
	Revoke  []string  `json:"revoke,omitempty"`  // networks whose rules are removed
	// TrustPolicy enables the export although it has [NFSExport.OtherStatements].
	TrustPolicy bool `json:"trust_policy,omitempty"`
}
