package admin

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/scrub"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// scrubHandler shows and paces scrubs.
type scrubHandler struct {
	nodes  localNodes
	survey surveyor
}

func (h scrubHandler) scrubs(_ *http.Request, f *health.Facts) (any, error) {
	return f.Scrubs(), nil
}

func (h scrubHandler) metadataScrubs(_ *http.Request, f *health.Facts) (any, error) {
	return f.MetadataScrubs(), nil
}

// scrubCallTime is how long a disk may take to end its step and change its speed.
const scrubCallTime = 20 * time.Second

func (h scrubHandler) setScrubSpeed(r *http.Request, n *node.Node, body client.ScrubSpeedRequest) (any, error) {
	rows, err := chooseDisks(n.Root().View().Disks(), body.Disks)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), scrubCallTime)
	defer cancel()
	answers := make([]client.ScrubSpeedResult, len(rows))
	var wg sync.WaitGroup
	for i, row := range rows {
		wg.Go(func() {
			a := &answers[i]
			a.Disk = row.Id
			if err := scrub.SetSpeed(ctx, n.Fabric(), placement.NodeID(row.Node), placement.DiskID(row.Id), body.FullSpeed); err != nil {
				a.Error = health.PlainError(err.Error(), n.Root().View().Nodes())
			}
		})
	}
	if len(body.Disks) == 0 {
		for _, row := range n.Root().View().Nodes() {
			// A node that cannot be asked shows as a replica that was not compared.
			wg.Go(func() { _ = scrub.SetMetadataSpeed(ctx, n.Fabric(), placement.NodeID(row.Id), body.FullSpeed) })
		}
	}
	wg.Wait()
	return answers, nil
}

// chooseDisks returns the named disks, or all, among those whose contents count.
func chooseDisks(all []*pb.DiskRow, named []uint32) (rows []*pb.DiskRow, err error) {
	for _, row := range all {
		if placement.AdminState(row.Admin).Counted() && (len(named) == 0 || slices.Contains(named, row.Id)) {
			rows = append(rows, row)
		}
	}
	for _, id := range named {
		if !slices.ContainsFunc(rows, func(row *pb.DiskRow) bool { return row.Id == id }) {
			return nil, &store.Error{Op: "scrub", Kind: store.KindNotFound, Resource: fmt.Sprintf("disk %d", id), Hint: "`cairn scrub` lists the disks"}
		}
	}
	return rows, nil
}

var (
	descScrubBytes = prometheus.NewDesc("cairn_scrub_bytes", "Bytes done and left in the disk's latest scrub pass.", []string{"disk", "node", "state"}, nil)
	descScrubbed   = prometheus.NewDesc("cairn_scrub_completed_timestamp_seconds", "When the disk was last checked completely.", []string{"disk", "node", "check"}, nil)
	descFindings   = prometheus.NewDesc("cairn_disk_findings_total", "Damage found on the disk.", []string{"disk", "node"}, nil)
	descBadShards  = prometheus.NewDesc("cairn_disk_bad_shards", "Damaged or missing shards that have not been replaced.", []string{"disk", "node", "state"}, nil)

	descBadJournal  = prometheus.NewDesc("cairn_journal_damaged_ranges", "Damaged ranges of records in the disk's journal that have not been repaired.", []string{"disk", "node"}, nil)
	descCompared    = prometheus.NewDesc("cairn_metadata_scrub_completed_timestamp_seconds", "When all replicas of the group were last compared.", []string{"group"}, nil)
	descBadReplicas = prometheus.NewDesc("cairn_metadata_damaged_replicas", "Replicas of the group that differ or are unreadable and have not been replaced.", []string{"group"}, nil)
)

func unixOrZero(t *time.Time) float64 {
	if t == nil {
		return 0
	}
	return float64(t.Unix())
}

func emitMetadataScrubs(all []health.MetadataScrub, gauge emit) {
	for _, s := range all {
		gauge(descCompared, unixOrZero(s.Completed), s.Name)
		gauge(descBadReplicas, float64(s.Damaged()), s.Name)
	}
}

func emitScrubs(all []health.Scrub, gauge emit, ch chan<- prometheus.Metric) {
	for _, s := range all {
		if s.State == client.ScrubUnknown {
			continue
		}
		disk := fmt.Sprintf("%d", s.Disk)
		gauge(descScrubBytes, float64(s.DoneBytes), disk, s.Node, "done")
		gauge(descScrubBytes, float64(s.TotalBytes-s.DoneBytes), disk, s.Node, "left")
		gauge(descScrubbed, unixOrZero(s.Completed), disk, s.Node, "pass")
		gauge(descScrubbed, unixOrZero(s.Comparison.Completed), disk, s.Node, "comparison")
		gauge(descBadShards, float64(s.BadShards-s.LostShards), disk, s.Node, "waiting")
		gauge(descBadShards, float64(s.LostShards), disk, s.Node, "lost")
		if j := s.Journal; j != nil {
			gauge(descScrubbed, unixOrZero(j.Completed), disk, s.Node, "journal")
			gauge(descBadJournal, float64(j.Damaged), disk, s.Node)
		}
		ch <- prometheus.MustNewConstMetric(descFindings, prometheus.CounterValue, float64(s.Found), disk, s.Node)
	}
}
