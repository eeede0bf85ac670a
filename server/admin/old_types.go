package admin

import (
	"time"

	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/placement"
)

// The CLI still uses these types. They go when it has switched to package client.

// BucketKey is the key that wraps those of a bucket's objects.
type BucketKey struct {
	Bucket     string   `json:"bucket"`
	Version    uint32   `json:"version"`    // that wraps now; 0: it has none yet
	Erased     uint32   `json:"erased"`     // versions up to this one are gone
	Rewrapping bool     `json:"rewrapping"` // objects are being brought under version
	Roots      []string `json:"root_keys"`  // that wrap its versions
}

// Blocks is a page of blocks; ask for the next one from Next while More.
type Blocks struct {
	Blocks []uint32 `json:"blocks"`
	Next   uint32   `json:"next,omitempty"`
	More   bool     `json:"more,omitempty"`
}

// SnapshotUpload asks for a snapshot that chunks are put into. The same request returns the
// same snapshot again. It goes after three days if it is not completed.
type SnapshotUpload struct {
	Token     string `json:"token"`
	SizeGiB   uint32 `json:"size_gib"`
	Encrypted bool   `json:"encrypted,omitempty"`
	Key       string `json:"key,omitempty"`
	SnapshotRequest
}

// Acted is the answer of kill and start.
type Acted struct {
	Action string   `json:"action"`
	Nodes  []string `json:"nodes"`
}

// Token is an invitation.
type Token struct {
	Token   string    `json:"token"`
	Expires time.Time `json:"expires"`
}

// ReplaceDisk is the request of POST /v1/disks/replace.
type ReplaceDisk struct {
	Node string `json:"node"`
	Path string `json:"path"`
	// Force replaces the disk even if data cannot be read without it.
	Force bool `json:"force"`
}

// ReplacedDisk is the response.
type ReplacedDisk struct {
	Node     string           `json:"node"`
	Path     string           `json:"path"`
	Disk     placement.DiskID `json:"disk"`
	Replaces placement.DiskID `json:"replaces,omitempty"`
	// Unreadable counts the placement groups that cannot be rebuilt without the old disk.
	Unreadable int `json:"groups_unreadable"`
}

// Durability is the modelled durability of the cluster's policies.
type Durability struct {
	Rates    Rates              `json:"rates"`
	Policies []PolicyDurability `json:"policies"`
	Text     string             `json:"text"` // as a table, with what is not modelled
}

// Rates are what the model was given.
type Rates struct {
	AFR           float64 `json:"afr"`
	BitRot        float64 `json:"bit_rot"`
	Scrub         float64 `json:"scrub_s"`
	DiskRepair    float64 `json:"disk_repair_s"`
	ZoneDestroyed float64 `json:"zone_destroyed"`
	ZoneRepair    float64 `json:"zone_repair_s"`
}

// PolicyDurability is one policy's.
type PolicyDurability struct {
	ID    uint16  `json:"id"`
	Class string  `json:"class"`
	Code  string  `json:"code"`
	Label string  `json:"label"`
	Nines float64 `json:"nines"`
	Error string  `json:"error,omitempty"` // why there is no figure
}

// FilesystemBackup is the backup policy of a filesystem, and the snapshots that it has taken.
type FilesystemBackup struct {
	Enabled bool      `json:"enabled"`
	Days    int       `json:"days"` // for which each is kept
	Points  int       `json:"recovery_points"`
	Newest  time.Time `json:"newest,omitzero"`
}

// FilesystemBucket is a directory of a shared filesystem that is an S3 bucket.
type FilesystemBucket struct {
	Bucket  string    `json:"bucket"`
	Path    string    `json:"path"` // empty: the directory is gone
	UID     uint32    `json:"uid"`  // who does what S3 clients ask
	GID     uint32    `json:"gid"`
	Created time.Time `json:"created"`
}

// ExposeRequest asks for such a bucket. Without UID and GID they are those of the directory.
type ExposeRequest struct {
	Bucket string  `json:"bucket"`
	Path   string  `json:"path"`
	UID    *uint32 `json:"uid,omitempty"`
	GID    *uint32 `json:"gid,omitempty"`
}

// FilesystemLifecycle is when files move to other tiers, and what is in those.
type FilesystemLifecycle struct {
	IADays      uint32 `json:"ia_days,omitempty"`      // without use, after which a file moves there; 0: never
	ArchiveDays uint32 `json:"archive_days,omitempty"` // the same
	Back        bool   `json:"back,omitempty"`         // a file that is used moves back
	// Counted is when the rest was true, in bytes; nil: nothing was counted yet.
	Counted *time.Time `json:"counted,omitempty"`
	IA      uint64     `json:"ia"`
	Archive uint64     `json:"archive"`
	Moving  bool       `json:"moving"`            // files are being looked at just now
	Trouble string     `json:"trouble,omitempty"` // why a file could not be moved; it is tried again
}

// FilesystemReplication is how a filesystem is copied to another one all the time.
type FilesystemReplication struct {
	From string `json:"from,omitempty"` // empty: it is gone
	To   string `json:"to,omitempty"`   // the same
	// RecoveryPoint is when the original was what everybody sees of the replica; nil: it is
	// copied for the first time.
	RecoveryPoint *time.Time `json:"recovery_point,omitempty"`
	LeftBytes     uint64     `json:"left_bytes"`       // about what the replica lacks
	LeftChanges   uint64     `json:"left_changes"`     // the same, in rows; 65536: or more
	Ending        bool       `json:"ending,omitempty"` // the replica becomes a filesystem of its own
	Waits         string     `json:"waits,omitempty"`  // why it stands still
}

// FilesystemReplicationRequest says where a filesystem is to be copied.
type FilesystemReplicationRequest struct {
	To string `json:"to"`
}

// FilesystemSession is a mount. What it has is counted in inodes. Version and all from Cached on
// is what it said of itself, up to half a minute ago.
type FilesystemSession struct {
	Session   uint64    `json:"session"`
	Host      string    `json:"host"`
	Version   string    `json:"version"`
	Since     time.Time `json:"since"`
	Heard     time.Time `json:"heard"` // when it last said that it is there
	Open      uint32    `json:"open"`  // for longer than moments
	Locked    uint32    `json:"locked"`
	Waiting   uint32    `json:"waiting"`         // for locks
	Leased    uint32    `json:"leased"`          // it answers from memory
	Cached    uint64    `json:"cached_bytes"`    // that it has read ahead
	Unwritten uint64    `json:"unwritten_bytes"` // written by programs, and not committed
	Stalled   uint32    `json:"stalled"`         // requests of programs that have waited for more than 10 seconds
	Longest   uint32    `json:"longest_seconds"` // that one of them has waited
}

// FilesystemSnapshot is a shared filesystem at a moment.
type FilesystemSnapshot struct {
	Name    string    `json:"name"` // of its directory in .snapshots
	Created time.Time `json:"created"`
	Bytes   uint64    `json:"bytes"`  // that were in the filesystem; most are shared with it
	Inodes  uint64    `json:"inodes"` // the same
}

// FilesystemSnapshotRequest asks for a snapshot.
type FilesystemSnapshotRequest struct {
	Name string `json:"name,omitempty"` // empty: the time
}

// Limits are how much there may be of something; 0: there is no limit.
type Limits struct {
	MaxBytes  uint64 `json:"max_bytes,omitempty"`
	MaxInodes uint64 `json:"max_inodes,omitempty"`
}

// Space is what a path of a filesystem takes, with all below it.
type Space struct {
	Path   string `json:"path"`
	Bytes  uint64 `json:"bytes"`
	Inodes uint64 `json:"inodes"`
	Limits
}

// UserSpace is what the files of one owner take.
type UserSpace struct {
	UID    uint32 `json:"uid"`
	Bytes  uint64 `json:"bytes"`
	Inodes uint64 `json:"inodes"`
	Limits
}

// LimitChange sets limits of a directory, or of a user. What is nil stays.
type LimitChange struct {
	Path      string  `json:"path,omitempty"`
	UID       *uint32 `json:"uid,omitempty"` // then there is no path
	MaxBytes  *uint64 `json:"max_bytes,omitempty"`
	MaxInodes *uint64 `json:"max_inodes,omitempty"`
}

// FilesystemThroughput is how much mounts may read and write of a filesystem. What they read counts
// a third.
type FilesystemThroughput struct {
	Mode string `json:"mode"` // elastic: there is no limit, and nothing else to tell; bursting; provisioned
	// Provisioned is what was asked for, in MiB a second.
	Provisioned float64 `json:"provisioned,omitempty"`
	Rate        uint64  `json:"rate,omitempty"` // bytes a second, at present
	// Credits are the bytes that can be moved beyond the base rate, and Lasts for how many seconds
	// of full speed they do.
	Credits uint64 `json:"credits,omitempty"`
	Lasts   int64  `json:"lasts,omitempty"`
	Metered uint64 `json:"metered,omitempty"` // bytes since there first was a limit
}

// FilesystemChange says what is to be different with a filesystem. What is left out stays.
type FilesystemChange struct {
	TrashDays  *int   `json:"trash_days,omitempty"` // how long what is removed can be restored; 0: not at all
	Throughput string `json:"throughput,omitempty"` // a mode, or MiB a second to provision
	Lifecycle  string `json:"lifecycle,omitempty"`  // "none", or as "ia=30,archive=90,back"
	Backup     *bool  `json:"backup,omitempty"`     // whether a snapshot is taken every day
}

// RemovedFile is something that was removed and can be restored.
type RemovedFile struct {
	Path    string    `json:"path"`
	Type    string    `json:"type"`
	Bytes   uint64    `json:"bytes"`
	Removed time.Time `json:"removed"`
}

// RestoreRequest names what is to be restored.
type RestoreRequest struct {
	Path string `json:"path"`
}

// Restored tells how many files and directories were restored.
type Restored struct {
	Inodes int `json:"inodes"`
}

// Filesystem is a shared filesystem. With its name, Addresses, Fingerprint and an access
// key of its account it can be mounted.
type Filesystem struct {
	ID      string    `json:"id"`
	Name    string    `json:"name"`
	Account string    `json:"account"` // whose it is: a name, or a canonical id without an account
	State   string    `json:"state"`   // available, or deleting: nobody can use it any more
	Created time.Time `json:"created"`
	Bytes   uint64    `json:"bytes"`         // of data; holes do not count
	Inodes  uint64    `json:"inodes"`        // files, directories and all else that has a name
	Key     string    `json:"key,omitempty"` // of its encryption at rest; empty: there is none
	// Only one filesystem is told of the rest.

	// Addresses are where mounts reach nodes that are up, that of the node which answers
	// first.
	Addresses   []string              `json:"addresses,omitempty"`
	Fingerprint string                `json:"fingerprint,omitempty"` // of the cluster's CA: SHA-256, in hex
	Region      string                `json:"region,omitempty"`      // that mounts sign for
	Throughput  *FilesystemThroughput `json:"throughput,omitempty"`
	Lifecycle   *FilesystemLifecycle  `json:"lifecycle,omitempty"` // nil: all files stay in the standard tier
	Backup      *FilesystemBackup     `json:"backup,omitempty"`    // nil: it never had daily snapshots
	// Replication is nil if the filesystem is neither replicated nor a replica.
	Replication *FilesystemReplication `json:"replication,omitempty"`
	Mounts      uint64                 `json:"mounts"` // how many there are
}

// FilesystemRequest asks for a filesystem.
type FilesystemRequest struct {
	Name    string `json:"name"`
	Account string `json:"account,omitempty"` // whose it is to be; empty: root's

	Encrypted bool   `json:"encrypted,omitempty"`
	Key       string `json:"key,omitempty"` // an alias or id; empty: the default
	// Throughput is a mode, or MiB a second to provision; empty: elastic.
	Throughput string `json:"throughput,omitempty"`
}

// Account is a tenant of the cluster.
type Account struct {
	Name        string    `json:"name"`
	CanonicalID string    `json:"canonical_id"`
	AccountID   string    `json:"account_id"` // as policies and S3 Control name it
	Created     time.Time `json:"created"`
	Removing    bool      `json:"removing"` // refused; a removal was begun and not finished
}

// Key is an access key. The secret is there only in the answer that makes it.
type Key struct {
	ID      string    `json:"access_key_id"`
	Account string    `json:"account"`
	Secret  string    `json:"secret_access_key,omitempty"`
	Created time.Time `json:"created"`
}

// Device is an MFA device, in the answer that makes it.
type Device struct {
	Serial  string `json:"serial"`
	Account string `json:"account"`
	Seed    string `json:"seed"`
}

// MasterKey is a key that data keys are wrapped under.
type MasterKey struct {
	ID       string     `json:"id"`
	Account  string     `json:"account,omitempty"` // its name, or its number if it is gone; none: the cluster's key
	Aliases  []string   `json:"aliases"`
	State    string     `json:"state"`    // enabled, disabled, pending deletion
	Versions int        `json:"versions"` // of its material: one more than it was rotated
	RootKey  string     `json:"root_key"` // that its material is sealed under
	Created  time.Time  `json:"created"`
	Deletion *time.Time `json:"deletion,omitempty"` // when it goes for good
}

// MasterKeyRequest asks for a key.
type MasterKeyRequest struct {
	Alias string `json:"alias,omitempty"`
}

// LifecycleAsked is the answer to asking for a pass: it is the first whose "asked" is this or more.
type LifecycleAsked struct {
	Asked uint64 `json:"asked"`
}

// Reservations say which hosts may use a volume that they share.
type Reservations struct {
	Generation uint32       `json:"generation"`     // counts the changes of registrations
	Type       string       `json:"type,omitempty"` // empty: the volume is not reserved
	Hosts      []Registrant `json:"hosts"`
}

// Registrant is a host that is registered. Keys are hexadecimal, with 0x.
type Registrant struct {
	Host  string `json:"host"`
	Key   string `json:"key"`
	Holds bool   `json:"holds"` // the reservation
}

// ReservationStep is what a host does about them; see [machine.Reserve].
type ReservationStep struct {
	Step  string `json:"step"`
	Host  string `json:"host"`
	Key   string `json:"key"`
	Other string `json:"other,omitempty"`
	Type  string `json:"type,omitempty"`
}

// Retention has volumes and snapshots that are deleted stay in the recycle bin: those
// with a tag, or without a key all.
type Retention struct {
	Name     string `json:"name"`
	TagKey   string `json:"tag_key,omitempty"`
	TagValue string `json:"tag_value,omitempty"`
	Days     uint32 `json:"days"`
}

// ErrorBody is the answer when something went wrong.
type ErrorBody struct {
	Error string `json:"error"`
	Kind  uint8  `json:"kind"` // store.ErrKind
	Hint  string `json:"hint,omitempty"`
}

// Schedule has snapshots taken of all volumes with a tag, and old ones deleted. Of
// Keep and KeepForHours one is 0.
type Schedule struct {
	Name         string `json:"name"`
	TagKey       string `json:"tag_key"`
	TagValue     string `json:"tag_value"`
	EveryHours   int    `json:"every_hours"`
	Keep         int    `json:"keep,omitempty"`
	KeepForHours int    `json:"keep_for_hours,omitempty"`
}

// ScrubSpeed is the request of POST /v1/scrub; see [scrub.SetSpeed].
type ScrubSpeed struct {
	Disks     []placement.DiskID `json:"disks"` // none: all, and the metadata
	FullSpeed bool               `json:"full_speed"`
}

// ScrubAnswer is what a disk made of a ScrubSpeed.
type ScrubAnswer struct {
	Disk  placement.DiskID `json:"disk"`
	Error string           `json:"error,omitempty"`
}

// Announcement is the contents of admin.json.
type Announcement struct {
	URL   string `json:"url"`
	Token string `json:"token"`
	S3    string `json:"s3,omitempty"`  // once S3 is served
	NBD   string `json:"nbd,omitempty"` // once volumes are
	PID   int    `json:"pid"`
}

// Signer is a public key that may sign URLs for the objects of a bucket.
type Signer struct {
	ID     string `json:"key_pair_id"`
	Bucket string `json:"bucket"`
	Prefix string `json:"prefix"`
	Kind   string `json:"kind"`
}

// SignerRequest asks for a signer.
type SignerRequest struct {
	PublicKey string `json:"public_key"` // PEM
	Prefix    string `json:"prefix"`
}

// Snapshot is a volume at a moment.
type Snapshot struct {
	ID          string            `json:"id"`
	Volume      string            `json:"volume"`         // the id of what it was taken of
	Name        string            `json:"name,omitempty"` // that volume's name, if it has one
	Account     string            `json:"account"`
	State       string            `json:"state"`              // pending, completed, error, or recoverable: in the recycle bin
	Progress    int               `json:"progress,omitempty"` // in percent, of one that is pending because it is copied
	Problem     string            `json:"problem,omitempty"`  // why there is an error
	SizeGiB     uint32            `json:"size_gib"`
	Data        int64             `json:"data_bytes"`    // what is not zeroes
	Key         string            `json:"key,omitempty"` // of its encryption at rest; empty: there is none
	Description string            `json:"description,omitempty"`
	Created     time.Time         `json:"created"`
	Until       *time.Time        `json:"until,omitempty"` // when it leaves the recycle bin for good
	Tags        map[string]string `json:"tags"`
}

// SnapshotRequest asks for a snapshot.
type SnapshotRequest struct {
	Description string            `json:"description,omitempty"`
	Tags        map[string]string `json:"tags,omitempty"`
}

// Target is a place outside the cluster that S3 sends to, without its secrets.
type Target struct {
	Name    string       `json:"name"`
	Account string       `json:"account"`
	Kind    targets.Kind `json:"kind"`
	Address string       `json:"address"`
	Secrets []string     `json:"secrets"` // their names
	Created time.Time    `json:"created"`
}

// Usage is what all nodes that answer have used since they started. Nodes of one
// process share its CPU, memory and calls.
type Usage struct {
	CPUSeconds  float64 `json:"cpu_s"`
	RSS         uint64  `json:"rss_bytes"`
	Calls       uint64  `json:"calls"`
	DiskFsyncs  uint64  `json:"disk_fsyncs"`
	LogFsyncs   uint64  `json:"log_fsyncs"`
	DiskWritten uint64  `json:"disk_written_bytes"`
	LogWritten  uint64  `json:"log_written_bytes"`
	DiskRead    uint64  `json:"disk_read_bytes"`

	JournalAppends uint64 `json:"journal_appends"`
	JournalFsyncs  uint64 `json:"journal_fsyncs"`
	JournalWritten uint64 `json:"journal_written_bytes"`

	Processes []ProcessUsage `json:"processes"`
	Silent    []string       `json:"silent"` // nodes that are missing in the sums
}

// ProcessUsage is one process's part.
type ProcessUsage struct {
	Host       string   `json:"host"`
	PID        uint32   `json:"pid"`
	CPUSeconds float64  `json:"cpu_s"`
	RSS        uint64   `json:"rss_bytes"`
	Nodes      []string `json:"nodes"`
}

// Volume is a volume of the cluster.
type Volume struct {
	ID          string     `json:"id"`
	Name        string     `json:"name,omitempty"`     // what it is called in the cluster
	Account     string     `json:"account"`            // whose it is: a name, or a canonical id without an account
	State       string     `json:"state"`              // available, in-use, creating, error, or recoverable: in the recycle bin
	Progress    int        `json:"progress,omitempty"` // in percent, of one that is being created by a copy
	Problem     string     `json:"problem,omitempty"`  // why there is an error
	Impaired    bool       `json:"impaired"`           // its last writes may be lost; until somebody says that it is checked
	SizeGiB     uint32     `json:"size_gib"`
	Type        string     `json:"type"`
	IOPS        uint64     `json:"iops"`
	Throughput  uint64     `json:"throughput_mib"`   // a second
	Data        int64      `json:"data_bytes"`       // what is not zeroes
	Stored      int64      `json:"stored_bytes"`     // kept for it and its snapshots
	Snapshots   uint32     `json:"snapshots"`        // of it
	Source      string     `json:"source,omitempty"` // the snapshot that it was made of
	Zone        string     `json:"zone,omitempty"`
	Key         string     `json:"key,omitempty"` // of its encryption at rest; empty: there is none
	Created     time.Time  `json:"created"`
	Until       *time.Time `json:"until,omitempty"`        // when it leaves the recycle bin for good
	ServingNode string     `json:"serving_node,omitempty"` // the node that serves it, while it is used
	// JournalNodes have what is not in its place yet. Only one volume is told of.
	JournalNodes []string          `json:"journal_nodes,omitempty"`
	Clients      []Client          `json:"clients,omitempty"` // likewise
	Attachments  []Attachment      `json:"attachments"`
	Tags         map[string]string `json:"tags"`
	NBD          string            `json:"nbd,omitempty"` // where clients find it, if it is served here
	// NBDHosts are machines in different zones that serve it at the same port, that of
	// NBD first. Only one volume is told of.
	NBDHosts []string `json:"nbd_hosts,omitempty"`
}

// Client is a connection over which somebody uses a volume.
type Client struct {
	Host    string    `json:"host"` // that reservations know it by
	Address string    `json:"address"`
	User    string    `json:"user,omitempty"` // by its certificate
	Node    string    `json:"node"`           // that it is connected to
	Since   time.Time `json:"since"`
}

// Attachment is a host that uses a volume.
type Attachment struct {
	Host   string    `json:"host"`
	Device string    `json:"device"`
	Since  time.Time `json:"since"`
}

// VolumeRequest asks for a volume, or for changes of one; what is empty is left to
// the type, or as it is.
type VolumeRequest struct {
	Name       string            `json:"name,omitempty"`
	SizeGiB    uint32            `json:"size_gib,omitempty"`
	Type       string            `json:"type,omitempty"`
	IOPS       uint32            `json:"iops,omitempty"`
	Throughput uint32            `json:"throughput_mib,omitempty"`
	From       string            `json:"from,omitempty"` // a snapshot, or a volume whose present state is wanted
	Encrypted  bool              `json:"encrypted,omitempty"`
	Key        string            `json:"key,omitempty"`          // an alias or id; empty: the default
	NewDataKey bool              `json:"new_data_key,omitempty"` // copy the data instead of sharing it
	Tags       map[string]string `json:"tags,omitempty"`
}

// Old names of constants in package client.
const (
	AnnounceFile  = "admin.json"
	ChunkSize     = 4 << 20
	BlocksOfChunk = 8
)
