package client

import (
	"context"
	"time"
)

// ListFilesystems returns all filesystems, without the details of [Client.GetFilesystem].
func (c *Client) ListFilesystems(ctx context.Context) ([]Filesystem, error) {
	return list[Filesystem](ctx, c, newRequest("GET /v1/files"))
}

// CreateFilesystem creates a shared filesystem.
func (c *Client) CreateFilesystem(ctx context.Context, req CreateFilesystemRequest) (*Filesystem, error) {
	return fetch[Filesystem](ctx, c, newRequest("POST /v1/files").json(req))
}

// GetFilesystem returns a filesystem with its settings and mount addresses. Here and
// in the other calls on filesystems, fs is a name or an ID.
func (c *Client) GetFilesystem(ctx context.Context, fs string) (*Filesystem, error) {
	return fetch[Filesystem](ctx, c, newRequest("GET /v1/files/{fs}", fs))
}

// UpdateFilesystem changes the trash, throughput, lifecycle or backup settings. The
// settings are applied one by one, so a failed call may have changed some.
func (c *Client) UpdateFilesystem(ctx context.Context, fs string, update FilesystemUpdate) error {
	return c.exec(ctx, newRequest("PATCH /v1/files/{fs}", fs).json(update))
}

// DeleteFilesystem deletes a filesystem and all its files.
func (c *Client) DeleteFilesystem(ctx context.Context, fs string, opts DeleteFilesystemOptions) error {
	return c.exec(ctx, newRequest("DELETE /v1/files/{fs}", fs).param("force", opts.Force).param("if_empty", opts.IfEmpty))
}

// ListFilesystemSessions returns the mounts of a filesystem.
func (c *Client) ListFilesystemSessions(ctx context.Context, fs string) ([]FilesystemSession, error) {
	return list[FilesystemSession](ctx, c, newRequest("GET /v1/files/{fs}/sessions", fs))
}

// StartFilesystemReplication starts to replicate a filesystem continuously to another.
func (c *Client) StartFilesystemReplication(ctx context.Context, fs string, req FilesystemReplicationRequest) (*FilesystemReplication, error) {
	return fetch[FilesystemReplication](ctx, c, newRequest("POST /v1/files/{fs}/replication", fs).json(req))
}

// StopFilesystemReplication ends a replication and makes the replica independent.
func (c *Client) StopFilesystemReplication(ctx context.Context, fs string) error {
	return c.exec(ctx, newRequest("DELETE /v1/files/{fs}/replication", fs))
}

// Filesystem is a shared filesystem. Mounting it takes its Name, Addresses and
// Fingerprint, and an access key of its account.
type Filesystem struct {
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Account string    `json:"account"` // the owner's name, or its canonical ID if the account is gone
	State   string    `json:"state"`   // available or deleting
	Created time.Time `json:"created"`
	Bytes   uint64    `json:"bytes"` // excluding holes
	Inodes  uint64    `json:"inodes"`
	Key     string    `json:"key,omitempty"` // the KMS key; empty if not encrypted
	NFS     bool      `json:"nfs,omitempty"` // it is exported; see [Client.GetNFSExport]

	// ListFilesystems leaves the remaining fields zero.

	Addresses   []string               `json:"addresses,omitempty"`   // of the nodes that are up, the responding node first
	Fingerprint string                 `json:"fingerprint,omitempty"` // SHA-256 of the cluster's CA, in hex
	Region      string                 `json:"region,omitempty"`      // for signing requests
	Throughput  *FilesystemThroughput  `json:"throughput,omitempty"`
	Lifecycle   *FilesystemLifecycle   `json:"lifecycle,omitempty"`   // nil if it never had lifecycle rules
	Backup      *FilesystemBackup      `json:"backup,omitempty"`      // nil if it never had daily snapshots
	Replication *FilesystemReplication `json:"replication,omitempty"` // nil unless it is a source or a replica
	Mounts      uint64                 `json:"mounts"`
	TrashDays   *int                   `json:"trash_days,omitempty"` // 0 if the trash is off

	// NFSMountCommand mounts an exported filesystem from the responding node.
	NFSMountCommand string `json:"nfs_mount_command,omitempty"`

	AddressesByZone map[string][]string `json:"addresses_by_zone,omitempty"`
	// Hidden names those of "lifecycle", "backup" and "replication" that the caller may not read.
	// They are nil whatever their state.
	Hidden []string `json:"hidden,omitempty"`
}

// CreateFilesystemRequest describes a new filesystem.
type CreateFilesystemRequest struct {
	Name      string `json:"name"`
	Account   string `json:"account,omitempty"` // the owner; empty means the root account
	Encrypted bool   `json:"encrypted,omitempty"`
	Key       string `json:"key,omitempty"` // a KMS key's alias or ID; empty means the default key
	// Throughput is "elastic" (the default), "bursting", or a number of MiB per
	// second to provision.
	Throughput string `json:"throughput,omitempty"`
}

// FilesystemUpdate changes a filesystem. Zero fields are not changed.
type FilesystemUpdate struct {
	TrashDays  *int   `json:"trash_days,omitempty"` // days that removed files can be restored; 0 disables the trash
	Throughput string `json:"throughput,omitempty"` // as in CreateFilesystemRequest
	Lifecycle  string `json:"lifecycle,omitempty"`  // "none", or rules such as "ia=30,archive=90,back"
	Backup     *bool  `json:"backup,omitempty"`     // whether to take a snapshot every day
}

// DeleteFilesystemOptions are the options of [Client.DeleteFilesystem].
type DeleteFilesystemOptions struct {
	Force bool // delete the filesystem even if it is mounted or exposed as a bucket
	// IfEmpty fails with [KindNotEmpty] if the filesystem has a file, a directory or a snapshot.
	IfEmpty bool
}

// FilesystemThroughput is the throughput limit of a filesystem. Reads count one third.
type FilesystemThroughput struct {
	Mode           string  `json:"mode"`                  // elastic (unlimited), bursting or provisioned
	ProvisionedMiB float64 `json:"provisioned,omitempty"` // per second
	BytesPerSecond uint64  `json:"rate,omitempty"`        // the current limit
	Credits        uint64  `json:"credits,omitempty"`     // bytes that may exceed the base rate
	BurstSeconds   int64   `json:"lasts,omitempty"`       // how long the credits last at full speed
	MeteredBytes   uint64  `json:"metered,omitempty"`     // since a limit was first set
}

// FilesystemLifecycle is the rules that move unused files to colder tiers, and the
// size of those tiers.
type FilesystemLifecycle struct {
	IADays       uint32     `json:"ia_days,omitempty"`      // idle days before the infrequent-access tier; 0 means never
	ArchiveDays  uint32     `json:"archive_days,omitempty"` // idle days before the archive tier; 0 means never
	BackOnAccess bool       `json:"back,omitempty"`         // an access moves a file back to the standard tier
	Counted      *time.Time `json:"counted,omitempty"`      // when the tiers were last measured
	IABytes      uint64     `json:"ia"`
	ArchiveBytes uint64     `json:"archive"`
	Moving       bool       `json:"moving"`            // a pass is running
	RetryError   string     `json:"trouble,omitempty"` // why a file could not be moved; it is retried
}

// FilesystemBackup is the daily snapshot policy of a filesystem.
type FilesystemBackup struct {
	Enabled        bool      `json:"enabled"`
	Days           int       `json:"days"` // how long each snapshot is kept
	RecoveryPoints int       `json:"recovery_points"`
	Newest         time.Time `json:"newest,omitzero"`
}

// FilesystemReplication is the state of a filesystem's replication.
type FilesystemReplication struct {
	From string `json:"from,omitempty"` // empty if the source was deleted
	To   string `json:"to,omitempty"`   // empty if the replica was deleted
	// RecoveryPoint is the time of the source that the replica shows. It is nil
	// during the initial copy.
	RecoveryPoint  *time.Time `json:"recovery_point,omitempty"`
	PendingBytes   uint64     `json:"left_bytes"`       // an estimate
	PendingChanges uint64     `json:"left_changes"`     // metadata entries; the count stops at 65536
	Ending         bool       `json:"ending,omitempty"` // the replica is becoming independent
	Blocker        string     `json:"waits,omitempty"`  // why replication is stalled
}

// FilesystemReplicationRequest describes a new replication.
type FilesystemReplicationRequest struct {
	To string `json:"to"` // the name of the replica
}

// FilesystemSession is a mount. Open, Locked, Waiting and Leased count inodes. The
// mount itself reports Version and the last four fields, up to 30 seconds late.
type FilesystemSession struct {
	Session        uint64    `json:"session"`
	Host           string    `json:"host"`
	Protocol       string    `json:"protocol,omitempty"` // fuse or nfs
	Version        string    `json:"version"`
	Since          time.Time `json:"since"`
	LastSeen       time.Time `json:"heard"`
	Open           uint32    `json:"open"` // excluding files that are open only briefly
	Locked         uint32    `json:"locked"`
	Waiting        uint32    `json:"waiting"`         // for locks
	Leased         uint32    `json:"leased"`          // served from the mount's cache
	CachedBytes    uint64    `json:"cached_bytes"`    // read ahead
	UnwrittenBytes uint64    `json:"unwritten_bytes"` // written by applications and not yet committed
	Stalled        uint32    `json:"stalled"`         // requests that have waited more than 10 seconds
	LongestSeconds uint32    `json:"longest_seconds"` // the longest of those waits
}
