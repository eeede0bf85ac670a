package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// Scrub is how far a disk has been checked, and what was found on it.
type Scrub struct {
	client.DiskScrub

	compared *time.Time // Comparison.Completed, or else the start of the node
}

// Name returns the disk's name for people.
func (s *Scrub) Name() string { return diskName(Node{Name: s.Node}, Disk{ID: s.Disk}) }

// describeFinding says what a scrub found, and where.
func describeFinding(f Finding) string {
	if f.Segment == "" {
		return fmt.Sprintf("%s shard %s, found by %s", f.Cause, f.Shard, f.FoundBy)
	}
	return fmt.Sprintf("%s in %s at offset %d, found by %s", f.Cause, f.Segment, f.Offset, f.FoundBy)
}

// Scrubs describes every disk whose contents count, whether it reports or not.
func (f *Facts) Scrubs() []Scrub {
	all := []Scrub{}
	for _, row := range f.Disks {
		if !placement.AdminState(row.Admin).Counted() {
			continue
		}
		s := Scrub{DiskScrub: client.DiskScrub{
			Disk: row.Id, Node: f.nodeName(row.Node), Findings: []Finding{},
			State: client.ScrubUnknown, Blocker: "no report: its node is down or has not opened the disk",
		}}
		node := f.ReportOf(row.Node)
		for _, d := range node.GetDisks() {
			if d.Disk != row.Id {
				continue
			}
			if s.BadShards = d.Bad; d.Scrub != nil {
				s.setPass(d.Scrub, f.Now)
				s.setDamage(d)
				s.Comparison = f.comparisonOf(d.Scrub.Comparison)
				s.compared = cmp.Or(s.Comparison.Completed, timeOfMs(node.StartedMs))
				s.Journal = f.journalScrubOf(d.Scrub.Journal)
				s.Reason = f.plainError(s.Reason)
			}
		}
		all = append(all, s)
	}
	slices.SortStableFunc(all, func(a, b Scrub) int { return cmp.Compare(a.Node, b.Node) })
	return all
}

func (s *Scrub) setPass(r *pb.ScrubReport, now time.Time) {
	s.Interval, s.Started, s.Completed = Seconds(r.IntervalMs)/1000, timeOfMs(r.BeganMs), timeOfMs(r.CompletedMs)
	s.DoneBytes, s.TotalBytes = min(r.Done, r.Total), r.Total
	in := func(ms int64) string { return Rough(seconds(time.UnixMilli(ms).Sub(now))) }
	switch {
	case r.Error != "":
		s.State, s.Blocker = client.ScrubBlocked, r.Error+"; retrying in "+in(r.ResumesMs)
		return
	case !r.Running:
		s.State, s.Blocker = client.ScrubIdle, "the next pass is due in "+in(r.BeganMs+r.IntervalMs)
		return
	case r.FullSpeed:
		s.State, s.Blocker = client.ScrubFullSpeed, ""
	default:
		s.State, s.Blocker = client.ScrubPaced, "rate-limited; resumes in "+in(r.ResumesMs)
	}
	var e estimate
	e.add(float64(s.TotalBytes-s.DoneBytes), r.Rate, r.MeanRate)
	s.BytesPerSecond, s.Remaining = r.Rate, e.span()
}

func (s *Scrub) setDamage(d *pb.DiskReport) {
	s.Found = d.Scrub.Found
	if m := d.Scrub.Mend; m != nil && d.Bad > 0 { // the marks are newer than the last attempt
		s.UnrepairedShards, s.Reason, s.LostShards, s.LostBlobs = min(m.Left, d.Bad), m.Why, min(m.Lost, d.Bad), m.LostBlobs
	}
	for _, f := range d.Scrub.Findings {
		s.Findings = append(s.Findings, Finding{
			At: time.UnixMilli(f.AtMs).UTC(), Segment: f.Segment, Offset: f.Offset, Shard: f.Shard, Cause: f.Cause, FoundBy: f.By, Open: f.Open,
		})
	}
}

func (f *Facts) comparisonOf(r *pb.ComparisonReport) client.IndexComparison {
	c := client.IndexComparison{Running: r.GetRunning(), GroupsDone: r.GetDone(), GroupsTotal: r.GetTotal(), Completed: timeOfMs(r.GetCompletedMs())}
	if r.GetError() != "" {
		c.Blocker = f.plainError(r.Error) + "; retrying every hour"
	}
	return c
}
