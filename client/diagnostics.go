package client

import (
	"context"
	"time"
)

// Metrics returns the node's metrics in the Prometheus text format.
func (c *Client) Metrics(ctx context.Context) ([]byte, error) {
	return c.read(ctx, newRequest("GET /metrics"))
}

// Profile returns a runtime profile of the node's process. The names are those of
// net/http/pprof, such as "heap", "goroutine", "profile" (CPU) and "trace". If
// duration is at least a second, the profile covers that period. Only ctx bounds
// the call.
func (c *Client) Profile(ctx context.Context, name string, duration time.Duration) ([]byte, error) {
	return c.read(ctx, newRequest("GET /debug/pprof/{name}", name).param("seconds", int(duration/time.Second)).unbounded())
}

// ResourceUsage returns the CPU time, memory and I/O of all reachable nodes.
func (c *Client) ResourceUsage(ctx context.Context) (*ResourceUsage, error) {
	return fetch[ResourceUsage](ctx, c, newRequest("GET /v1/usage"))
}

// Load returns the request counters, CPU time and memory of every node. Rates are the
// differences between two calls. It needs no quorum.
func (c *Client) Load(ctx context.Context) (*Load, error) {
	return fetch[Load](ctx, c, newRequest("GET /v1/load"))
}

// NodeDiagnostics returns the settings, metrics, stacks and recent log of any node, without
// secrets. It is for administrators, and needs no quorum.
func (c *Client) NodeDiagnostics(ctx context.Context, node string) (*NodeDiagnostics, error) {
	return fetch[NodeDiagnostics](ctx, c, newRequest("GET /v1/nodes/{name}/diagnostics", node))
}

// OrphanCensus lists the unreferenced blobs on this node, for test clusters. It
// fails with [KindTooLarge] if the node holds more than a million blobs.
func (c *Client) OrphanCensus(ctx context.Context) (*OrphanCensus, error) {
	return fetch[OrphanCensus](ctx, c, newRequest("GET /v1/census"))
}

// Durability returns the modelled durability of each placement policy.
func (c *Client) Durability(ctx context.Context, opts DurabilityOptions) (*Durability, error) {
	r := newRequest("GET /v1/durability")
	for name, rate := range map[string]*float64{"afr": opts.AFR, "bit_rot": opts.BitRot, "zone_destroyed": opts.ZoneDestroyed} {
		if rate != nil {
			r.param(name, *rate)
		}
	}
	for name, d := range map[string]*time.Duration{"scrub": opts.Scrub, "disk_repair": opts.DiskRepair, "zone_repair": opts.ZoneRepair} {
		if d != nil {
			r.param(name, d.String())
		}
	}
	return fetch[Durability](ctx, c, r)
}

// ResourceUsage sums the counters of the nodes since each started. Nodes in one
// process share its CPU time, memory and RPC count.
type ResourceUsage struct {
	CPUSeconds  float64 `json:"cpu_s"`
	RSS         uint64  `json:"rss_bytes"`
	Calls       uint64  `json:"calls"` // RPCs between nodes
	DiskFsyncs  uint64  `json:"disk_fsyncs"`
	LogFsyncs   uint64  `json:"log_fsyncs"` // of Raft logs
	DiskWritten uint64  `json:"disk_written_bytes"`
	LogWritten  uint64  `json:"log_written_bytes"`
	DiskRead    uint64  `json:"disk_read_bytes"`

	JournalAppends uint64 `json:"journal_appends"`
	JournalFsyncs  uint64 `json:"journal_fsyncs"`
	JournalWritten uint64 `json:"journal_written_bytes"`

	Processes   []ProcessUsage `json:"processes"`
	Unreachable []string       `json:"silent"` // nodes that the sums omit
}

// ProcessUsage is one process's part of a [ResourceUsage].
type ProcessUsage struct {
	Host       string   `json:"host"`
	PID        uint32   `json:"pid"`
	CPUSeconds float64  `json:"cpu_s"`
	RSS        uint64   `json:"rss_bytes"`
	Nodes      []string `json:"nodes"`
}

// Load is the result of [Client.Load].
type Load struct {
	// Nodes is sorted by zone and name. A development cluster is one process, and has one
	// entry named "dev".
	Nodes []NodeLoad `json:"nodes"`
}

// NodeLoad is what a node has counted since it started.
type NodeLoad struct {
	Name  string `json:"name"`
	Zone  string `json:"zone"`
	Error string `json:"error,omitempty"` // why the fields below are empty
	// Unsupported says that the node responded without counters, because it is still starting.
	Unsupported bool `json:"unsupported,omitempty"`

	Started    time.Time `json:"started,omitzero"` // changes when the counters restart from 0
	Uptime     Seconds   `json:"uptime_s"`         // by a monotonic clock
	CPUSeconds float64   `json:"cpu_s"`
	RSS        uint64    `json:"rss_bytes"`
	// Services has the requests that clients sent to this node, for "s3", "volumes", "files" and "nfs".
	Services map[string]ServiceLoad `json:"services,omitempty"`
}

// ServiceLoad counts the completed requests of one service.
type ServiceLoad struct {
	Requests      uint64 `json:"requests"`
	Errors        uint64 `json:"errors"` // failures and throttling, not the clients' mistakes
	ReceivedBytes uint64 `json:"received_bytes"`
	SentBytes     uint64 `json:"sent_bytes"`
	// Latency is a cumulative histogram, in ascending order. Requests includes slower ones.
	Latency []LatencyBucket `json:"latency"`
}

// LatencyBucket counts the requests that took at most a given time.
type LatencyBucket struct {
	AtMost   Seconds `json:"le_s"`
	Requests uint64  `json:"requests"`
}

// NodeDiagnostics describes the process of one node, for a bug report.
type NodeDiagnostics struct {
	Process    ProcessInfo    `json:"process"`
	Settings   map[string]any `json:"settings"`   // in effect, by their paths in the configuration file
	Metrics    string         `json:"metrics"`    // of the process, in the Prometheus text format
	Goroutines string         `json:"goroutines"` // stacks, without the values of arguments
	Log        string         `json:"log"`        // recent records
	Problems   []string       `json:"problems"`   // what is missing or incomplete, and why
}

// ProcessInfo identifies a node's binary and host.
type ProcessInfo struct {
	Version  string    `json:"version"`
	Go       string    `json:"go"`
	Platform string    `json:"platform"`
	Kernel   string    `json:"kernel"`
	CPUs     int       `json:"cpus"`
	Started  time.Time `json:"started"`
}

// OrphanCensus is one node's part of a count of orphans. In an idle cluster, a blob
// is an orphan if some node lists it as unreferenced and no node lists it as queued.
type OrphanCensus struct {
	Unreferenced []string `json:"unreferenced"` // blobs with a shard on this node that no metadata refers to
	Queued       []string `json:"queued"`       // blobs in the delete queues of this node's replicas
}

// DurabilityOptions overrides inputs of the durability model. A nil field keeps the
// default. [DurabilityRates] explains the fields.
type DurabilityOptions struct {
	AFR           *float64
	BitRot        *float64
	ZoneDestroyed *float64
	Scrub         *time.Duration
	DiskRepair    *time.Duration
	ZoneRepair    *time.Duration
}

// Durability is the result of the durability model.
type Durability struct {
	Rates    DurabilityRates    `json:"rates"`
	Policies []PolicyDurability `json:"policies"`
	Metadata []GroupDurability  `json:"metadata"`
	Nines    float64            `json:"nines"` // the lowest of the standard class and the Raft groups
	Text     string             `json:"text"`  // the result as a table, with the model's limitations
}

// GroupDurability is the modelled durability of a Raft group. The group counts as lost when fewer
// voters remain than a recovery needs to keep every acknowledged write.
type GroupDurability struct {
	Name   string  `json:"name"`
	Voters int     `json:"voters"`
	Nines  float64 `json:"nines"`
}

// DurabilityRates are the inputs that the model used.
type DurabilityRates struct {
	AFR           float64 `json:"afr"`            // annual failure rate of a disk
	BitRot        float64 `json:"bit_rot"`        // annual rate of silent corruption of a shard
	Scrub         Seconds `json:"scrub_s"`        // interval between scrubs; 0 means never
	DiskRepair    Seconds `json:"disk_repair_s"`  // time to rebuild a disk
	ZoneDestroyed float64 `json:"zone_destroyed"` // annual probability that a zone is destroyed
	ZoneRepair    Seconds `json:"zone_repair_s"`  // time to rebuild a zone
}

// PolicyDurability is the modelled durability of one placement policy.
type PolicyDurability struct {
	ID    uint16  `json:"id"`
	Class string  `json:"class"`
	Code  string  `json:"code"`
	Label string  `json:"label"`
	Nines float64 `json:"nines"`
	Error string  `json:"error,omitempty"` // why Nines could not be computed
}
