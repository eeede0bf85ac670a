package s3api

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/served"
	"github.com/cairn-storage/cairn/objectapi/notify"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/objectapi/tiering"
	"github.com/cairn-storage/cairn/store"
)

// Config is all that a gateway needs.
type Config struct {
	Store store.Store
	IAM   *iam.Service
	Keys  *sse.Keys
	Audit audit.Recorder // nil: nothing is recorded

	// Plain stores those objects without encryption of which neither request nor bucket says
	// anything.
	Plain bool

	// Directories opens the buckets that are directories of shared filesystems; nil: there
	// are none.
	Directories Directories

	// Targets are where buckets may send events and replicas; nil: nowhere.
	Targets *targets.Registry
	// Connect opens the way to one of them for events; nil: there is none.
	Connect notify.Connector

	// Region is the region that signatures must name; "us-east-1" if empty.
	Region string
	// Domains are base domains of virtual-hosted addressing: with
	// "s3.example.com", the host "b.s3.example.com" addresses the bucket b. So does
	// "b.localhost". Any other host is addressed by path.
	Domains []string

	// RejectV2 turns Signature Version 2 off.
	RejectV2 bool

	// ClassicBuckets makes new buckets as S3 did before April 2023: with ACLs enabled and
	// without a public access block.
	ClassicBuckets bool

	// Day is how long a day lasts for rules that count days; 24 hours if zero.
	Day time.Duration
	// RestoreTime is how long a Standard restore from GLACIER takes; as at AWS if zero.
	RestoreTime time.Duration
	// Now is the clock; the cluster time if nil.
	Now func() time.Time

	Limits Limits
	// TempDir takes the piece lists of long reads that do not fit in memory; the system's if empty.
	TempDir string
	// Tally counts the requests that fail or hang; it may be nil.
	Tally *served.Tally

	// Logger gets one line for each request; nil: none.
	Logger *slog.Logger
	// Registerer gets the cairn_s3_* metrics; nil: none.
	Registerer prometheus.Registerer
}

// Limits bound what requests may take. Zero fields are set to their defaults.
type Limits struct {
	// Requests is how many requests run at once; 2,048. Half of them may be anonymous.
	Requests int
	// UploadMemory and DownloadMemory bound the data buffers, in bytes; 64 and
	// 48 MiB. Neither may be below 32 MiB. Blobs that are being written take
	// as much again for their sealed form.
	UploadMemory, DownloadMemory int64
	// SelectMemory is shared by the selects; 512 MiB.
	SelectMemory int64
	// Stall is how long a connection may make no progress; 30 s. A body must
	// also arrive at 1 KiB/s or more over that time.
	Stall time.Duration
}

const minMemory = 32 << 20

func (c *Config) setDefaults() {
	if c.Region == "" {
		c.Region = "us-east-1"
	}
	if c.Now == nil {
		c.Now = clustertime.Now
	}
	if c.RestoreTime <= 0 {
		c.RestoreTime = tiering.StandardTime
	}
	if c.Day == 0 {
		c.Day = 24 * time.Hour
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	l := &c.Limits
	if l.Requests == 0 {
		l.Requests = 2048
	}
	if l.UploadMemory == 0 {
		l.UploadMemory = 64 << 20
	}
	if l.DownloadMemory == 0 {
		l.DownloadMemory = 48 << 20
	}
	if l.SelectMemory == 0 {
		l.SelectMemory = selectMemory
	}
	if l.Stall == 0 {
		l.Stall = 30 * time.Second
	}
}

// validate reports all problems.
func (c *Config) validate() error {
	var problems []error
	if c.Store == nil || c.IAM == nil || c.Keys == nil {
		problems = append(problems, errors.New("store, IAM and keys must be given"))
	}
	for _, d := range c.Domains {
		if d == "" || d != strings.ToLower(d) || strings.ContainsAny(d, ":/ ") {
			problems = append(problems, fmt.Errorf("domain %q must be a lower-case host name without a port", d))
		}
	}
	if c.Limits.Requests < 1 {
		problems = append(problems, fmt.Errorf("limit of %d requests is below 1", c.Limits.Requests))
	}
	for name, n := range map[string]int64{"upload": c.Limits.UploadMemory, "download": c.Limits.DownloadMemory} {
		if n < minMemory {
			problems = append(problems, fmt.Errorf("%s memory of %d bytes is below %d", name, n, minMemory))
		}
	}
	if c.Limits.Stall < time.Second {
		problems = append(problems, fmt.Errorf("stall time %s is below 1s", c.Limits.Stall))
	}
	return errors.Join(problems...)
}
