// Package config is the one configuration of a node: the file of `cairn
// server`, with its defaults, its environment variables and its checks.
package config

import (
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/internal/forwarded"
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

	// Peers are addresses of other nodes, for finding the cluster after addresses have changed.
	Peers []string `koanf:"peers"`

	// S3TLS makes S3 speak https.
	S3TLS TLS `koanf:"s3_tls"`

	// NBDTLS encrypts NBD and tells users apart. Without it, whoever reaches NBD may
	// use every volume; so an address without a host then means this machine only.
	NBDTLS ClientTLS `koanf:"nbd_tls"`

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

	// Backup schedules backups of the metadata.
	Backup Backup `koanf:"backup"`

	// Found makes this node begin a new cluster if its directory is empty. It
	// belongs to the first start of the first node: one that lost its directory
	// must join the others again.
	Found bool `koanf:"bootstrap"`

	// Expect and MetaGroups are used once, by the first node: how many nodes
	// must have joined before the cluster forms, and how many metadata groups
	// it then gets.
	Expect     int `koanf:"expect"`
	MetaGroups int `koanf:"meta_groups"`

	// OneZone names the zone that keeps the class ONEZONE_IA. Like Expect it is used once,
	// by the first node; later it is `cairn apply --one-zone` that names one.
	OneZone string `koanf:"one_zone"`

	// Buckets are created for the root account at each start of the first node, unless they exist.
	Buckets []string `koanf:"bucket"`

	// NewBuckets is private or classic: whether a bucket that is made through this node
	// begins with ACLs disabled and public access blocked, as at AWS since April 2023, or
	// with neither. All nodes should have the same.
	NewBuckets string `koanf:"new_buckets"`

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

	anyRegion bool     // Complete found no Region
	given     []string // see Given
}

// Disk is a directory, normally the mount point of a disk of its own.
type Disk struct {
	Path string `koanf:"path"`
	// Bytes bounds what is stored there; 0: the filesystem's size.
	Bytes int64 `koanf:"bytes"`
	// Class is ssd, hdd or archive. Archive disks hold the archive classes and nothing
	// else; whether a disk is one is fixed when the cluster first sees it.
	Class string `koanf:"class"`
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
}

// RootKeyEnv is the variable with root keys. It is no setting: those have flags, which
// everybody on the machine can read.
const RootKeyEnv = "CAIRN_ROOT_KEY"

// Plain reports whether objects are encrypted only if that is asked for.
func (e *Encryption) Plain() bool { return e.Default == "none" }

// Validate reports what is wrong.
func (e *Encryption) Validate() (err error) {
	if e.Default != "sse-s3" && !e.Plain() {
		err = fmt.Errorf("encryption.default %q is not sse-s3 or none", e.Default)
	}
	if (e.VaultKey == "") != (e.VaultTokenFile == "") {
		err = errors.Join(err, errors.New("encryption needs both vault_key and vault_token_file"))
	}
	return err
}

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
		Listen: ":7400", S3: ":9000", NBD: ":10809", Files: ":9002", Admin: "127.0.0.1:9001",
		Encryption: Encryption{Default: "sse-s3"}, Backup: Backup{Interval: 6 * time.Hour, Keep: 28},
		NewBuckets: "private", Expect: 1, MetaGroups: 3,
		DownOut: 10 * time.Minute, ScrubInterval: 14 * 24 * time.Hour, LifecycleDay: 24 * time.Hour, RestoreTime: 3 * time.Hour, LogLevel: "info",
	}
}

// Complete fills in what follows from other fields.
func (c *Config) Complete() {
	if len(c.Disks) == 0 && c.Dir != "" {
		c.Disks = []Disk{{Path: filepath.Join(c.Dir, "disk")}}
	}
	for i := range c.Disks {
		if c.Disks[i].Class == "" {
			c.Disks[i].Class = "ssd"
		}
	}
	if c.Region == "" {
		c.Region, c.anyRegion = "us-east-1", true
	}
	if c.Advertise == "" {
		c.Advertise = c.Listen
	}
	if c.NBDTLS == (ClientTLS{}) && strings.HasPrefix(c.NBD, ":") {
		c.NBD = "127.0.0.1" + c.NBD
	}
}

// AnyRegion reports whether requests may be signed for any region, because none was set.
func (c *Config) AnyRegion() bool { return c.anyRegion }

// Validate reports everything that is wrong, with the offending values.
func (c *Config) Validate() error {
	var errs []error
	bad := func(f string, a ...any) { errs = append(errs, fmt.Errorf(f, a...)) }
	if c.Name == "" {
		bad("name is empty: give the node a name that is unique in the cluster")
	}
	if c.Zone == "" {
		bad("zone is empty: set it to the node's failure domain, such as its rack, room or site")
	}
	if c.Dir == "" {
		bad("dir is empty: set it to the directory for the node's identity and metadata")
	}
	for field, addr := range map[string]string{"listen": c.Listen, "advertise": c.Advertise, "s3": c.S3, "nbd": c.NBD, "files": c.Files, "admin": c.Admin} {
		if addr == "" && field != "listen" && field != "advertise" {
			continue
		}
		if _, _, err := net.SplitHostPort(addr); err != nil {
			bad("%s %q is not host:port", field, addr)
		}
	}
	if host, _, err := net.SplitHostPort(c.Advertise); err == nil && (host == "" || host == "0.0.0.0" || host == "::") {
		bad("advertise %q has no host: set advertise to an address that other nodes can dial", c.Advertise)
	}
	if (c.S3TLS.Cert == "") != (c.S3TLS.Key == "") {
		bad("s3_tls needs both cert and key")
	}
	if t := c.NBDTLS; t != (ClientTLS{}) && (t.Auto == (t.Cert != "") || t.Auto == (t.Key != "")) {
		bad("nbd_tls needs either auto, or both cert and key")
	}
	if _, err := egress.New(c.EgressAllow); err != nil {
		bad("egress_allow: %w", err)
	}
	if _, err := forwarded.Parse(c.TrustedProxies); err != nil {
		bad("trusted_proxies: %w", err)
	}
	for _, peer := range c.Peers {
		if host, _, err := net.SplitHostPort(peer); err != nil || host == "" {
			bad("peers: %q is not host:port", peer)
		}
	}
	errs = append(errs, c.Encryption.Validate(), c.Backup.Validate())
	if _, err := c.memory(); err != nil {
		errs = append(errs, err)
	}
	if c.Expect < 1 || c.MetaGroups < 1 {
		bad("expect %d and meta_groups %d must be at least 1", c.Expect, c.MetaGroups)
	}
	for _, d := range c.Disks {
		if d.Path == "" || d.Bytes < 0 || (d.Class != "ssd" && d.Class != "hdd" && d.Class != "archive") {
			bad("disk %+v: path is required, bytes must not be negative, and class must be ssd, hdd or archive", d)
		}
	}
	if c.DownOut <= 0 {
		bad("down_out %v must be greater than 0", c.DownOut)
	}
	if c.ScrubInterval < time.Second {
		bad("scrub_interval %v must be at least 1s; 336h is 14 days", c.ScrubInterval)
	}
	if c.NewBuckets != "private" && c.NewBuckets != "classic" {
		bad("new_buckets %q must be private or classic", c.NewBuckets)
	}
	if c.RestoreTime < time.Millisecond || c.RestoreTime > 24*time.Hour {
		bad("restore_time %v must be between 1ms and 24h", c.RestoreTime)
	}
	if c.LifecycleDay < time.Second || c.LifecycleDay > 24*time.Hour {
		bad("lifecycle_day %v must be between 1s and 24h", c.LifecycleDay)
	}
	return errors.Join(errs...)
}
