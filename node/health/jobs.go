package health

import (
	"fmt"
	"math"
	"slices"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// UnitBytes is the unit of a job that counts bytes.
const UnitBytes = "bytes"

const heldWait = "after a restore, until `cairn restore accept`"

// part is what a group, node or disk tells of a job; nil if it does not.
type part struct {
	who string
	*pb.JobReport
}

// sum adds up parts that work side by side, so the time left is the slowest one's. A part
// that ended before all running ones began is history.
func (f *Facts) sum(unit, retry string, parts []part) Job {
	j, began := Job{Unit: unit, Blockers: []string{}}, int64(math.MaxInt64)
	var unknown, failing []string
	var why string
	left, stalls := []Seconds{0, 0}, false
	for _, p := range parts {
		if p.JobReport == nil {
			unknown = append(unknown, p.who)
			continue
		}
		if p.Error != "" {
			failing, why = append(failing, p.who), p.Error
		}
		if p.Left == 0 {
			continue
		}
		began, j.PerSecond = min(began, p.SinceMs), j.PerSecond+p.RecentRate
		var e estimate
		e.add(float64(p.Left), p.RecentRate, p.Rate)
		stalls = stalls || len(e) == 0
		for i, t := range e.span() {
			left[i] = max(left[i], t)
		}
	}
	for _, p := range parts {
		if p.GetSinceMs() >= began {
			j.Done, j.Total = j.Done+p.GetDone(), j.Total+p.GetDone()+p.GetLeft()
		}
	}
	if j.Total > 0 && !stalls && len(unknown) == 0 {
		j.Remaining = left
	}
	addBlocker(&j, len(failing) > 0, fmt.Sprintf("on %s, retrying %s after this error: %s", list(failing), retry, f.plainError(why)))
	addBlocker(&j, len(unknown) > 0, "for a report from "+list(unknown))
	return j
}

func addBlocker(j *Job, holds bool, why string) {
	if holds {
		j.Blockers = append(j.Blockers, why)
	}
}

func (f *Facts) jobs(s *Status) Jobs {
	j := Jobs{
		Backlog: f.sum("shards", "every second", f.groupParts((*pb.OwedReport).GetDebts)),
		Deletes: f.sum("blobs", "within a minute", f.groupParts((*pb.OwedReport).GetDeletes)),
		Orphans: f.orphanJob(), Scrub: f.scrubJob(),
		Compaction: f.sum(UnitBytes, "twice a minute", f.diskParts((*pb.DiskReport).GetCompaction)),
	}
	j.Backlog.Blockers = append(j.Backlog.Blockers, f.debtWaits()...)
	j.Deletes.Blockers = append(j.Deletes.Blockers, s.Deletes.Blockers...)
	addBlocker(&j.Compaction, j.Compaction.Total == 0 && s.Deletes.UncompactedBytes > 0,
		"until a closed segment is 60 % garbage; the threshold falls to 10 % as the disk fills")
	return j
}

func (f *Facts) groupParts(of func(*pb.OwedReport) *pb.JobReport) (parts []part) {
	for _, g := range f.Groups {
		if g.Id != 0 { // the root has no blobs
			parts = append(parts, part{GroupName(g.Id), of(f.owedOf(g))})
		}
	}
	return parts
}

// diskParts calls of with nil for a disk that counts and does not report.
func (f *Facts) diskParts(of func(*pb.DiskReport) *pb.JobReport) (parts []part) {
	for _, d := range f.Disks {
		if placement.AdminState(d.Admin).Counted() && !f.switchedOff(d) {
			parts = append(parts, part{f.diskName(d), of(f.diskReport(d))})
		}
	}
	return parts
}

// switchedOff reports whether a disk was drained and need not report any more.
func (f *Facts) switchedOff(d *pb.DiskRow) bool {
	return f.diskReport(d) == nil && f.drained(Node{ID: d.Node}, Disk{ID: d.Id})
}

func (f *Facts) diskName(d *pb.DiskRow) string {
	return fmt.Sprintf("disk %d of %s", d.Id, f.nodeName(d.Node))
}

func (f *Facts) diskReport(d *pb.DiskRow) *pb.DiskReport {
	all := f.ReportOf(d.Node).GetDisks()
	if i := slices.IndexFunc(all, func(r *pb.DiskReport) bool { return r.Disk == d.Id }); i >= 0 {
		return all[i]
	}
	return nil
}

// orphanJob leaves silent nodes out: others scan their groups.
func (f *Facts) orphanJob() Job {
	var parts []part
	for _, n := range f.Nodes {
		if r := f.ReportOf(n.Id).GetOrphans(); r != nil {
			parts = append(parts, part{n.Name, r})
		}
	}
	j, held := f.sum("placement groups", "within ten minutes", parts), f.Cluster.GetCollectionHeld()
	addBlocker(&j, held, heldWait)
	addBlocker(&j, !held && j.Total == 0, "for the next scan, a day after the last one or ten minutes after a node starts")
	return j
}

func (f *Facts) scrubJob() Job {
	next, paced := int64(math.MaxInt64), false
	j := f.sum(UnitBytes, "after a pause", f.diskParts(func(d *pb.DiskReport) *pb.JobReport {
		r := d.GetScrub()
		if r == nil {
			return nil
		}
		done := min(r.Done, r.Total)
		if !r.Running {
			next = min(next, r.BeganMs+r.IntervalMs)
			return &pb.JobReport{Done: done, SinceMs: r.CompletedMs, Error: r.Error}
		}
		p := &pb.JobReport{Done: done, Left: r.Total - done, SinceMs: r.BeganMs, Error: r.Error}
		if r.Error == "" {
			paced, p.RecentRate, p.Rate = paced || !r.FullSpeed, r.Rate, r.MeanRate
		}
		return p
	}))
	addBlocker(&j, paced, "between steps, to spread the pass over scrub_interval; `cairn scrub start` removes the pauses")
	addBlocker(&j, j.Total == 0 && next != math.MaxInt64, "for the next pass, due in "+Rough(Seconds((next-f.Now.UnixMilli())/1000)))
	return j
}
