package worker

import (
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/progress"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// GroupJobs measures the work on a group since this node began to lead it.
type GroupJobs struct {
	Debts   progress.Job // in shards
	Deletes progress.Job // in rows that are due
}

// jobsOf carries the measures over from the last pass.
func (w *Worker) jobsOf(id raftgroup.GroupID) *GroupJobs {
	w.mu.Lock()
	defer w.mu.Unlock()
	if s := w.stats[id]; s != nil {
		return s.Jobs
	}
	return &GroupJobs{}
}

// OrphanScan tells how far this node's scan is, in placement groups.
func (w *Worker) OrphanScan() *pb.JobReport { return w.orphanScan.Report() }

// countScans counts the groups that are due for a scan by this node.
func (w *Worker) countScans(topo *placement.Topology, local map[placement.DiskID]*disk.Disk) {
	due := uint64(0)
	for _, pg := range w.cfg.Root.View().PGs() {
		if local[w.firstLive(topo, pg)] != nil && w.scanDue(pg.ID) {
			due++
		}
	}
	w.orphanScan.SetLeft(due)
	w.orphanScan.SetError(nil)
}

func (w *Worker) scanDue(pg placement.PGID) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.cfg.Clock().Sub(w.scans[pg]) >= scanInterval
}

// scanned notes how the scan of a group ended, and returns that.
func (w *Worker) scanned(err error) error {
	if err != nil {
		w.orphanScan.SetError(err)
	} else {
		w.orphanScan.Did(1)
	}
	return err
}
