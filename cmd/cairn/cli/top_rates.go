package cli

import (
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/tally"
)

var topServiceNames = []string{"s3", "volumes", "files", "nfs"}

// topFrame is a line of `cairn top --json`.
type topFrame struct {
	headline string

	At      time.Time      `json:"at"`
	Error   string         `json:"error,omitempty"` // why the status, or everything, is missing
	Verdict client.Verdict `json:"verdict,omitempty"`
	Summary string         `json:"summary,omitempty"`

	topUsage            // summed over the nodes that responded
	Nodes    []topNode  `json:"nodes"`
	Repair   *topRepair `json:"repair,omitempty"`
}

type topUsage struct {
	CPU      float64     `json:"cpu_cores"`
	RSS      uint64      `json:"rss_bytes"`
	Services topServices `json:"services"`
}

type topServices map[string]*topRates

type topNode struct {
	Name string `json:"name"`
	Zone string `json:"zone"`
	// State is up, restarted (since its last sample), new (no rates yet), silent, or unsupported
	// (still starting).
	State string `json:"state"`
	Error string `json:"error,omitempty"` // why it has no figures
	topUsage
}

type topRates struct {
	Requests float64 `json:"requests_per_s"`
	Errors   float64 `json:"errors_per_s"`
	Received float64 `json:"received_bytes_per_s"`
	Sent     float64 `json:"sent_bytes_per_s"`
	// The percentiles are missing if there was no request.
	P50 client.Seconds `json:"p50_s,omitempty"`
	P99 client.Seconds `json:"p99_s,omitempty"`

	buckets map[client.Seconds]float64 // requests per second by upper bound, not cumulative
}

type topRepair struct {
	GroupsDone  int `json:"groups_done"`
	GroupsTotal int `json:"groups_total"`
	SlotsMoving int `json:"slots_moving"`
	SlotsLost   int `json:"slots_lost"`
	client.Pace
	Blockers []string `json:"waits"`

	BacklogBlobs uint64             `json:"backlog_blobs"`
	Backlog      client.Job         `json:"backlog"`
	Reencoding   *client.Reencoding `json:"reencoding,omitempty"`
}

func (f *topFrame) addStatus(s *client.Status) {
	r := s.Repairs
	f.Verdict, f.Summary = s.Verdict, s.Summary
	f.headline = s.Headline
	f.Repair = &topRepair{
		GroupsDone: r.GroupsDone, GroupsTotal: r.GroupsTotal, SlotsMoving: r.SlotsMoving, SlotsLost: r.SlotsLost,
		Pace: r.Pace, Blockers: r.Blockers, BacklogBlobs: s.Backlog.Blobs, Backlog: s.Jobs.Backlog, Reencoding: s.Reencoding,
	}
}

// topMeter turns counters into rates. It holds the last sample of each node.
type topMeter map[string]client.NodeLoad

// frame times each node by its own uptime, so neither clock skew nor slow responses distort rates.
func (m topMeter) frame(load *client.Load) *topFrame {
	f := &topFrame{topUsage: newTopUsage(), Nodes: []topNode{}}
	for _, now := range load.Nodes {
		n := topNode{Name: now.Name, Zone: now.Zone, State: "up", Error: now.Error, topUsage: newTopUsage()}
		before, seen := m[now.Name]
		switch {
		case now.Unsupported:
			n.State = "unsupported"
			now = client.NodeLoad{}
			before = client.NodeLoad{}
		case now.Error != "":
			n.State = "silent"
			now = client.NodeLoad{}
			before = client.NodeLoad{}
		case !seen:
			n.State, before = "new", now
		case !now.Started.Equal(before.Started):
			n.State, before = "restarted", client.NodeLoad{}
		}
		if n.Error == "" {
			m[now.Name] = now
		}
		n.add(before, now)
		f.add(before, now)
		n.estimate()
		f.Nodes = append(f.Nodes, n)
	}
	f.estimate()
	return f
}

func newTopUsage() topUsage {
	u := topUsage{Services: topServices{}}
	for _, name := range topServiceNames {
		u.Services[name] = &topRates{buckets: map[client.Seconds]float64{}}
	}
	return u
}

// add adds what a node did between two samples.
func (u *topUsage) add(before, now client.NodeLoad) {
	u.RSS += now.RSS
	elapsed := float64(now.Uptime - before.Uptime)
	if elapsed <= 0 {
		return
	}
	rate := func(before, now uint64) float64 { return float64(now-min(before, now)) / elapsed }
	u.CPU += max(now.CPUSeconds-before.CPUSeconds, 0) / elapsed
	for name, r := range u.Services {
		a, b := before.Services[name], now.Services[name]
		r.Requests += rate(a.Requests, b.Requests)
		r.Errors += rate(a.Errors, b.Errors)
		r.Received += rate(a.ReceivedBytes, b.ReceivedBytes)
		r.Sent += rate(a.SentBytes, b.SentBytes)
		faster := 0.0
		for i, bucket := range b.Latency {
			var earlier uint64
			if i < len(a.Latency) {
				earlier = a.Latency[i].Requests
			}
			within := rate(earlier, bucket.Requests)
			r.buckets[bucket.AtMost] += within - faster
			faster = within
		}
	}
}

func (u *topUsage) estimate() {
	for _, r := range u.Services {
		r.P50, r.P99 = tally.Quantile(r.buckets, r.Requests, 0.5), tally.Quantile(r.buckets, r.Requests, 0.99)
	}
}
