package admin

import (
	"context"
	"fmt"
	"math"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/server/manage"
)

// gatherer joins what the process's parts count, what the runtime counts, and
// what a status says at the moment of the scrape.
func gatherer(process prometheus.Gatherer, survey surveyor, files fileService) prometheus.Gatherer {
	own := prometheus.NewRegistry()
	own.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), &statusMetrics{survey}, &fileMetrics{files: files})
	if process == nil {
		return own
	}
	return prometheus.Gatherers{process, own}
}

// statusMetrics turns a status into metrics. Nothing is kept between scrapes.
type statusMetrics struct{ survey surveyor }

var (
	descUp        = prometheus.NewDesc("cairn_node_up", "1 while the node is up.", []string{"node", "zone"}, nil)
	descDrained   = prometheus.NewDesc("cairn_node_drained", "1 while the node is drained and holds no shards.", []string{"node", "zone"}, nil)
	descCondition = prometheus.NewDesc("cairn_condition", "Active health conditions, by name and severity.", []string{"condition", "severity"}, nil)
	descHealthy   = prometheus.NewDesc("cairn_healthy", "1 while the cluster is healthy.", nil, nil)
	descQuorum    = prometheus.NewDesc("cairn_group_quorum", "1 while the Raft group has a quorum.", []string{"group"}, nil)
	descZones     = prometheus.NewDesc("cairn_policy_survives_zones", "Number of zones that the policy's data can currently lose.", []string{"policy"}, nil)
	descNodes     = prometheus.NewDesc("cairn_policy_survives_nodes", "Number of nodes that the policy's data can lose in addition to those zones.", []string{"policy"}, nil)
	descAllZones  = prometheus.NewDesc("cairn_survives_zones", "Number of zones that the cluster can currently lose, as in the first line of the status.", nil, nil)
	descAllNodes  = prometheus.NewDesc("cairn_survives_nodes", "Number of nodes that the cluster can lose in addition to those zones.", nil, nil)
	descSpace     = prometheus.NewDesc("cairn_disk_bytes", "Space of the disks that are in service, in bytes.", []string{"state"}, nil)
	descJournal   = prometheus.NewDesc("cairn_journal_bytes", "Bytes of the volumes' journals.", []string{"state"}, nil)
	descSlots     = prometheus.NewDesc("cairn_repair_slots", "Placement group slots that are not on their assigned disks.", []string{"state"}, nil)
	descDebts     = prometheus.NewDesc("cairn_debt_blobs", "Repair backlog: blobs with missing shards.", nil, nil)
	descDeletes   = prometheus.NewDesc("cairn_delete_blobs", "Deleted blobs that still take space.", []string{"state"}, nil)
	descUsage     = prometheus.NewDesc("cairn_work_total", "Resource use of the reachable nodes.", []string{"what"}, nil)
)

var descOffsiteAge = prometheus.NewDesc("cairn_offsite_point_age_seconds", "Age of the newest complete off-site point.", nil, nil)

// Describe implements prometheus.Collector.
func (m *statusMetrics) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		descUp, descCondition, descHealthy, descQuorum, descZones, descNodes, descSpace, descJournal, descSlots, descDebts, descDeletes, descUsage,
		descScrubBytes, descScrubbed, descFindings, descBadShards, descBadJournal, descCompared, descBadReplicas, descCertificate,
		descAllZones, descAllNodes, descOffsiteAge, descDiskInfo, descDiskFill, descDiskLatency, descDiskCondition, descDrained,
	} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (m *statusMetrics) Collect(ch chan<- prometheus.Metric) {
	n, err := m.survey.nodes.first()
	if err != nil {
		return // no node can be asked; the process's own metrics still tell
	}
	f := m.survey.collect(context.Background(), n)
	st := health.Compute(f)
	gauge := func(d *prometheus.Desc, v float64, labels ...string) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
	}
	gauge(descHealthy, one(st.Verdict == health.Healthy))
	for _, z := range st.Zones {
		for _, n := range z.Nodes {
			gauge(descUp, one(n.State == "up"), n.Name, n.Zone)
			gauge(descDrained, one(f.DrainedNode(n)), n.Name, n.Zone)
		}
	}
	for _, g := range st.Metadata.Groups {
		gauge(descQuorum, one(g.Quorum), g.Name)
	}
	emitConditions(st.Conditions, gauge)
	emitData(st, gauge)
	emitDisks(st, gauge)
	gauge(descOffsiteAge, offsiteAge(st))
	emitCertificates(f, gauge)
	emitScrubs(f.Scrubs(), gauge, ch)
	emitMetadataScrubs(f.MetadataScrubs(), gauge)
	size, live := f.JournalBytes()
	gauge(descJournal, float64(size), "size")
	gauge(descJournal, float64(live), "live")
	emitUsage(sumUsage(f), ch)
}

func offsiteAge(st *health.Status) float64 {
	if st.Offsite == nil || st.Offsite.Newest == nil {
		return math.Inf(1)
	}
	return st.At.Sub(st.Offsite.Newest.Taken).Seconds()
}

func one(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

type emit func(d *prometheus.Desc, v float64, labels ...string)

// emitConditions counts conditions of the same name: labels must be unique.
func emitConditions(all []health.Condition, gauge emit) {
	type key struct{ name, severity string }
	count := map[key]int{}
	for _, c := range all {
		count[key{c.Name, string(c.Severity)}]++
	}
	for k, n := range count {
		gauge(descCondition, float64(n), k.name, k.severity)
	}
}

func emitData(st *health.Status, gauge emit) {
	zones, nodes := st.Survives()
	gauge(descAllZones, float64(zones))
	gauge(descAllNodes, float64(nodes))
	for _, p := range st.Data.Policies {
		if p.Groups > 0 {
			name := fmt.Sprintf("%d %s", p.ID, p.Code)
			gauge(descZones, float64(p.SurvivesZones), name)
			gauge(descNodes, float64(p.SurvivesNodes), name)
		}
	}
	gauge(descSpace, float64(st.Space.Used), "used")
	gauge(descSpace, float64(st.Space.Free), "free")
	gauge(descSlots, float64(st.Repairs.SlotsMoving), "moving")
	gauge(descSlots, float64(st.Repairs.SlotsLost), "lost")
	gauge(descDebts, float64(st.Debts.Blobs))
	gauge(descDeletes, float64(st.Deletes.Waiting), "waiting")
	gauge(descDeletes, float64(st.Deletes.Overdue), "overdue")
}

func emitUsage(u *client.ResourceUsage, ch chan<- prometheus.Metric) {
	for what, n := range map[string]uint64{
		"calls": u.Calls, "disk_fsyncs": u.DiskFsyncs, "log_fsyncs": u.LogFsyncs,
		"disk_written_bytes": u.DiskWritten, "log_written_bytes": u.LogWritten, "disk_read_bytes": u.DiskRead,
		"journal_appends": u.JournalAppends, "journal_fsyncs": u.JournalFsyncs, "journal_written_bytes": u.JournalWritten,
	} {
		ch <- prometheus.MustNewConstMetric(descUsage, prometheus.CounterValue, float64(n), what)
	}
}

// serveMetrics leaves out the series of the resources that the caller may not list.
func serveMetrics(all prometheus.Gatherer, names *manage.Names) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		visible := prometheus.GathererFunc(func() ([]*dto.MetricFamily, error) {
			families, err := all.Gather()
			return names.Series(recordingOf(r).caller, families), err
		})
		promhttp.HandlerFor(visible, promhttp.HandlerOpts{}).ServeHTTP(w, r)
	}
}
