package config

import (
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/internal/localuser"
)

// Validate reports everything that is wrong, with the offending values.
func (c *Config) Validate() error { return c.problems().Err() }

func (c *Config) problems() (ps Problems) {
	for _, check := range []func(*Problems){c.checkIdentity, c.checkDisks, c.checkAddresses, c.checkKeys, c.checkBackup, c.checkOffsite, c.checkTimes, c.checkRanges, c.checkConsole} {
		check(&ps)
	}
	if _, err := c.memory(); err != nil {
		ps.addf("memory", "%v", err)
	}
	if c.NewBuckets != "private" && c.NewBuckets != "classic" {
		ps.addf("new_buckets", "new_buckets %q must be private or classic", c.NewBuckets)
	}
	if new(slog.Level).UnmarshalText([]byte(c.LogLevel)) != nil {
		ps.addf("log_level", "log level %q is not debug, info, warn or error", c.LogLevel)
	}
	return ps
}

var validLabel = regexp.MustCompile(`^[A-Za-z0-9._-]{1,63}$`)

func (c *Config) checkIdentity(ps *Problems) {
	for _, s := range [][2]string{{"name", c.Name}, {"zone", c.Zone}} {
		if !validLabel.MatchString(s[1]) {
			ps.addf(s[0], "%s %q must be 1 to 63 letters, digits, '-', '_' or '.'", s[0], s[1])
		}
	}
	if c.Dir == "" {
		ps.addf("dir", "dir is empty: set it to the directory for the node's identity and metadata")
	}
	if c.Expect < 1 {
		ps.addf("expect", "expect %d must be at least 1", c.Expect)
	}
	if c.MetaGroups < 1 {
		ps.addf("meta_groups", "meta_groups %d must be at least 1", c.MetaGroups)
	}
}

func (c *Config) checkDisks(ps *Problems) {
	for i, d := range c.Disks {
		at := fmt.Sprintf("disks[%d]", i)
		*ps = append(*ps, d.problems(at)...)
		if d.Path != "" && slices.ContainsFunc(c.Disks[:i], d.SamePath) {
			*ps = append(*ps, Problem{Setting: at, Message: fmt.Sprintf("disk %s is listed twice", d.Path), Warning: true})
		}
	}
}

// Validate reports what is wrong with a disk.
func (d Disk) Validate() error { return d.problems("").Err() }

func (d Disk) problems(at string) (ps Problems) {
	if d.Path == "" {
		ps.addf(at, "a disk needs a path")
	}
	if d.Bytes < 0 {
		ps.addf(at+".bytes", "bytes %d of disk %s must not be negative", d.Bytes, d.Path)
	}
	if d.Class != "ssd" && d.Class != "hdd" && d.Class != "archive" {
		ps.addf(at+".class", "class %q of disk %s must be ssd, hdd or archive", d.Class, d.Path)
	}
	return ps
}

// SamePath reports whether two disks name one directory.
func (d Disk) SamePath(other Disk) bool { return filepath.Clean(d.Path) == filepath.Clean(other.Path) }

func (c *Config) checkAddresses(ps *Problems) {
	for i, s := range [][2]string{{"listen", c.Listen}, {"advertise", c.Advertise}, {"s3", c.S3}, {"nbd", c.NBD}, {"files", c.Files}, {"nfs", c.NFS}, {"admin", c.Admin}} {
		_, port, err := net.SplitHostPort(s[1])
		if err == nil {
			_, err = net.LookupPort("tcp", port)
		}
		if err != nil && (s[1] != "" || i == 0) {
			ps.addf(s[0], "%s %q is not host:port", s[0], s[1])
		}
	}
	if host, _, err := net.SplitHostPort(c.Advertise); err == nil && isWildcard(host) {
		ps.addf("advertise", "advertise %q has no host: set advertise to an address that other nodes can dial", c.Advertise)
	}
	if _, err := egress.New(c.EgressAllow); err != nil {
		ps.addf("egress_allow", "egress_allow: %v", err)
	}
	if _, err := forwarded.Parse(c.TrustedProxies); err != nil {
		ps.addf("trusted_proxies", "trusted_proxies: %v", err)
	}
	if _, err := forwarded.Parse(c.NFSProxies); err != nil {
		ps.addf("nfs_proxies", "nfs_proxies: %v", err)
	}
	if _, err := localuser.Parse(c.LocalUsers); err != nil {
		ps.addf("local_users", "local_users: %v", err)
	}
	if host, port, _ := net.SplitHostPort(c.NFSAdvertise); c.NFSAdvertise != "" && (isWildcard(host) || port == "") {
		ps.addf("nfs_advertise", "nfs_advertise %q is not a host:port that clients can dial, such as 10.0.0.5:2049", c.NFSAdvertise)
	}
	for i, peer := range c.Peers {
		if host, _, err := net.SplitHostPort(peer); err != nil || host == "" {
			ps.addf(fmt.Sprintf("peers[%d]", i), "peers: %q is not host:port", peer)
		}
	}
}

func (c *Config) checkKeys(ps *Problems) {
	if (c.S3TLS.Cert == "") != (c.S3TLS.Key == "") {
		ps.addf("s3_tls", "s3_tls needs both cert and key")
	}
	if (c.AdminTLS.Cert == "") != (c.AdminTLS.Key == "") {
		ps.addf("admin_tls", "admin_tls needs both cert and key")
	}
	if c.AdminHTTP != "" && c.AdminHTTP != "deny" {
		ps.addf("admin_http", "admin_http %q is not supported: change the admin API's clients on other hosts to https, and remove the setting", c.AdminHTTP)
	}
	if t := c.NBDTLS; t != (ClientTLS{}) && (t.Auto == (t.Cert != "") || t.Auto == (t.Key != "")) {
		ps.addf("nbd_tls", "nbd_tls needs either auto, or both cert and key")
	}
	for i, name := range c.AcknowledgeNoTLS {
		if name != "nbd" && name != "s3" {
			ps.addf(fmt.Sprintf("acknowledge_no_tls[%d]", i), "acknowledge_no_tls: %q must be nbd or s3", name)
		}
	}
	e := &c.Encryption
	if e.Default != "sse-s3" && !e.Plain() {
		ps.addf("encryption.default", "encryption.default %q is not sse-s3 or none", e.Default)
	}
	if (e.VaultKey == "") != (e.VaultTokenFile == "") {
		ps.addf("encryption", "encryption needs both vault_key and vault_token_file")
	}
}

func (c *Config) checkBackup(ps *Problems) {
	b := &c.Backup
	checkTarget(ps, "backup.target", b.Target)
	if b.Interval < time.Second {
		ps.addf("backup.interval", "backup.interval %v must be at least 1s", b.Interval)
	}
	if b.Keep < 1 {
		ps.addf("backup.keep", "backup.keep %d must be at least 1", b.Keep)
	}
}

func (c *Config) checkTimes(ps *Problems) {
	if c.MaxProvisionedPercent < 0 {
		ps.addf("max_provisioned_percent", "max_provisioned_percent %d must not be negative", c.MaxProvisionedPercent)
	}
	if c.DownOut <= 0 {
		ps.addf("down_out", "down_out %v must be greater than 0", c.DownOut)
	}
	if c.ScrubInterval < time.Second {
		ps.addf("scrub_interval", "scrub_interval %v must be at least 1s", c.ScrubInterval)
	}
	if c.RestoreTime < time.Millisecond || c.RestoreTime > 24*time.Hour {
		ps.addf("restore_time", "restore_time %v must be between 1ms and 24h", c.RestoreTime)
	}
	if c.LifecycleDay < time.Second || c.LifecycleDay > 24*time.Hour {
		ps.addf("lifecycle_day", "lifecycle_day %v must be between 1s and 24h", c.LifecycleDay)
	}
}
