// Package config is the one configuration of a node: the file of `cairn
// server`, with its defaults, its environment variables and its checks.
package config

import (
	"cmp"
	"path/filepath"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/version"
)

// Config describes a node. Every field has its name in the YAML file as given
// in the tag; the environment variable is CAIRN_ and the name in capitals.
type Config struct {
	// Name is unique in the cluster, Zone the failure domain it stands in.
	Name string `koanf:"name"`
	Zone string `koanf:"zone"`

	// Dir holds the node's identity, its certificate and its metadata; the
	// disks too, unless Disks names others.
	Dir   string `koanf:"dir"`
	Disks []Disk `koanf:"disks"`

	// FormatEmptyDisks formats, at every start, each disk path that is empty. It is for hosts
	// whose disks are disposable. Without it, an empty path that has had a disk is a missing
	// disk until `cairn disk replace`.
	FormatEmptyDisks bool `koanf:"format_empty_disks"`

	// Listen is the address for the other nodes, Advertise what they dial (the
	// same if empty). S3, NBD (for volumes), Files (for mounts of filesystems) and Admin
	// are the addresses for people and clients; an empty one is not served.
	Listen    string `koanf:"listen"`
	Advertise string `koanf:"advertise"`
	S3        string `koanf:"s3"`
	NBD       string `koanf:"nbd"`
	Files     string `koanf:"files"`
	Admin     string `koanf:"admin"`

	// NFS is the address for NFS clients. NFSProxies are its load balancers, which send the PROXY protocol.
	NFS        string   `koanf:"nfs"`
	NFSProxies []string `koanf:"nfs_proxies"`
	// NFSAdvertise is the address that clients are told to mount.
	NFSAdvertise string `koanf:"nfs_advertise"`

	// Peers are addresses of other nodes, for finding the cluster after addresses have changed.
	Peers []string `koanf:"peers"`

	// S3TLS makes S3 speak https.
	S3TLS TLS `koanf:"s3_tls"`

	// AdminTLS replaces the certificate that the cluster's CA gives the admin API.
	AdminTLS TLS `koanf:"admin_tls"`

	// AdminHTTP is "deny" or empty, which mean the same.
	AdminHTTP string `koanf:"admin_http"`

	// NBDTLS encrypts NBD and tells users apart. Without it, any other host that reaches NBD may
	// use every volume; so an address without a host then means this machine only.
	NBDTLS ClientTLS `koanf:"nbd_tls"`

	// NBDTLSIfNew sets NBDTLS.Auto for a node that was created with this setting.
	NBDTLSIfNew bool `koanf:"nbd_tls_if_new"`

	// LocalUsers are the users of this host, besides root and the process's own, who may use the
	// listeners that take no credentials.
	LocalUsers []string `koanf:"local_users"`

	// AcknowledgeNoTLS lists the listeners, of "nbd" and "s3", that other hosts are meant to reach
	// without TLS. It only silences the health check.
	AcknowledgeNoTLS []string `koanf:"acknowledge_no_tls"`

	// Region is the region S3 clients sign for; Domains the base domains of
	// virtual-hosted buckets.
	Region  string   `koanf:"region"`
	Domains []string `koanf:"domains"`

	// RejectSignatureV2 makes S3 accept only Signature Version 4.
	RejectSignatureV2 bool `koanf:"reject_signature_v2"`

	// TrustedProxies lists the addresses and prefixes whose X-Forwarded-* headers are believed.
	TrustedProxies []string `koanf:"trusted_proxies"`

	// EgressAllow lists the addresses and prefixes, besides public ones, that this node
	// connects to for targets of events and replication. All nodes should have the same.
	EgressAllow []string `koanf:"egress_allow"`

	// Encryption is about the objects of S3.
	Encryption Encryption `koanf:"encryption"`

	// Console configures sign-in to the web console.
	Console Console `koanf:"console"`

	// Backup schedules backups of the metadata.
	Backup Backup `koanf:"backup"`

	// Offsite backs up the whole cluster.
	Offsite Offsite `koanf:"offsite"`

	// Found makes this node begin a new cluster if its directory is empty. It
	// belongs to the first start of the first node: one that lost its directory
	// must join the others again.
	Found bool `koanf:"bootstrap"`

	// Expect and MetaGroups are used once, by the first node: how many nodes
	// must have joined before the cluster forms, and how many metadata groups
	// it then gets.
	Expect     int `koanf:"expect"`
	MetaGroups int `koanf:"meta_groups"`

	// NodesPerMetaGroup makes the cluster add metadata groups as it grows, unless it is 0.
	NodesPerMetaGroup int `koanf:"nodes_per_meta_group"`
	// Ranges says when metadata is split.
	Ranges Ranges `koanf:"ranges"`
	// OneZone names the zone that keeps the class ONEZONE_IA. Like Expect it is used once,
	// by the first node; later it is `cairn apply --one-zone` that names one.
	OneZone string `koanf:"one_zone"`

	// Buckets are created for the root account at each start of the first node, unless they exist.
	Buckets []string `koanf:"bucket"`

	// NewBuckets is private or classic: whether a bucket that is made through this node
	// begins with ACLs disabled and public access blocked, as at AWS since April 2023, or
	// with neither. All nodes should have the same.
	NewBuckets string `koanf:"new_buckets"`

	// MaxProvisionedPercent limits the sizes of all volumes together, in percent of what the
	// cluster can hold, unless it is 0. All nodes should have the same.
	MaxProvisionedPercent int `koanf:"max_provisioned_percent"`

	// DownOut is how long a node may be silent before its shards are rebuilt
	// elsewhere.
	DownOut time.Duration `koanf:"down_out"`

	// ScrubInterval is the time in which each disk reads and checks all it holds.
	ScrubInterval time.Duration `koanf:"scrub_interval"`

	// LifecycleDay is how long a day lasts for rules by which data moves or goes. Only tests have
	// another one than 24 hours.
	LifecycleDay time.Duration `koanf:"lifecycle_day"`

	// RestoreTime is how long a Standard restore of an object in GLACIER takes. The other tiers and
	// archives take their times in AWS's proportion to it.
	RestoreTime time.Duration `koanf:"restore_time"`

	// Memory is a size from which the services' buffers and caches follow; see [Config.Budgets].
	Memory string `koanf:"memory"`

	// LogLevel is debug, info, warn or error; OTLP the address of an
	// OpenTelemetry collector, none if empty.
	LogLevel string `koanf:"log_level"`
	OTLP     string `koanf:"otlp"`

	// MaxVersion, unless 0, makes the node act as a binary that knows no later cluster version.
	// It is no setting: only tests of upgrades use it.
	MaxVersion version.Cluster `koanf:"-"`

	anyRegion, anyName, anyZone bool     // Complete found no Region, Name or Zone
	given                       []string // see Given
}

// Disk is a directory, normally the mount point of a disk of its own.
type Disk struct {
	Path string `koanf:"path" json:"path"`
	// Bytes bounds what is stored there; 0: the filesystem's size.
	Bytes int64 `koanf:"bytes" json:"bytes,omitempty"`
	// Class is ssd, hdd or archive. Archive disks hold the archive classes and nothing
	// else; whether a disk is one is fixed when the cluster first sees it.
	Class string `koanf:"class" json:"class"`
}

// Encryption says whether objects are encrypted unasked, and names the root keys that wrap the
// keys of buckets. Of Vault's, the file's, those in [RootKeyEnv] and one derived from the
// cluster's key, the first that there is wraps, and all unwrap.
type Encryption struct {
	// Default is for objects of which neither request nor bucket says anything: sse-s3 or none.
	Default string `koanf:"default"`
	// KeyFile has keys of 64 hex digits, one a line.
	KeyFile string `koanf:"key_file"`
	// VaultKey is the URL of a key in a transit engine; VaultTokenFile has the token for it.
	VaultKey       string `koanf:"vault_key"`
	VaultTokenFile string `koanf:"vault_token_file"`
	// LostKeys names the root keys that are lost for good, so that the node creates keys without them.
	LostKeys []string `koanf:"lost_keys"`
}

// RootKeyEnv is the variable with root keys. It is no setting: those have flags, which
// everybody on the machine can read.
const RootKeyEnv = "CAIRN_ROOT_KEY"

// Plain reports whether objects are encrypted only if that is asked for.
func (e *Encryption) Plain() bool { return e.Default == "none" }

// TLS names a certificate and its key, both PEM files.
type TLS struct {
	Cert string `koanf:"cert"`
	Key  string `koanf:"key"`
}

// ClientTLS is TLS with clients that have certificates, too. The node's is in Cert and Key, or
// with Auto made by the cluster. Those of clients are issued by the cluster, or signed by an
// authority in the PEM file Clients, which may be left out.
type ClientTLS struct {
	Auto    bool   `koanf:"auto"`
	Cert    string `koanf:"cert"`
	Key     string `koanf:"key"`
	Clients string `koanf:"clients"`
}

// Default returns the configuration that a file is laid over.
func Default() Config {
	return Config{
		Listen: ":7400", S3: ":9000", NBD: ":10809", Files: ":9002", NFS: "127.0.0.1:2049", Admin: "127.0.0.1:9001",
		Encryption: Encryption{Default: "sse-s3"}, Backup: Backup{Interval: 6 * time.Hour, Keep: 28}, Offsite: defaultOffsite,
		NewBuckets: "private", Expect: 1, MetaGroups: 3,
		NodesPerMetaGroup: 2, Ranges: Ranges{Size: "4GiB", Writes: 3000, Window: time.Minute},
		DownOut: 10 * time.Minute, ScrubInterval: 14 * 24 * time.Hour, LifecycleDay: 24 * time.Hour, RestoreTime: 3 * time.Hour, LogLevel: "info",
	}
}

// Complete fills in what follows from other fields.
func (c *Config) Complete() {
	if len(c.Disks) == 0 && c.Dir != "" {
		c.Disks = []Disk{{Path: filepath.Join(c.Dir, "disk")}}
	}
	for i := range c.Disks {
		c.Disks[i].Class = cmp.Or(strings.ToLower(c.Disks[i].Class), "ssd")
	}
	if c.Region == "" {
		c.Region, c.anyRegion = "us-east-1", true
	}
	if c.Name == "" {
		c.Name, c.anyName = hostName(), true
	}
	if c.Zone == "" {
		c.Zone, c.anyZone = DefaultZone, true
	}
	c.completeAddresses()
	if c.NBDTLS == (ClientTLS{}) && strings.HasPrefix(c.NBD, ":") {
		c.NBD = "127.0.0.1" + c.NBD
	}
}

// AnyRegion reports whether requests may be signed for any region, because none was set.
func (c *Config) AnyRegion() bool { return c.anyRegion }

// Adopt takes the name and the zone of an existing node, except where they were set. So a node
// keeps both when its host is renamed.
func (c *Config) Adopt(name, zone string) {
	if c.anyName {
		c.Name = name
	}
	if c.anyZone {
		c.Zone = zone
	}
}
