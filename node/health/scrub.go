package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// ScrubState is what the scrub of a disk does.
type ScrubState string

// The states.
const (
	ScrubPaced     ScrubState = "paced"
	ScrubFullSpeed ScrubState = "full-speed"
	ScrubIdle      ScrubState = "idle"    // the next pass is not due
	ScrubBlocked   ScrubState = "blocked" // by an error
	ScrubUnknown   ScrubState = "unknown" // the disk does not report
)

// Scrub is how far a disk has been checked, and what was found on it.
type Scrub struct {
	Disk  placement.DiskID `json:"disk"`
	Node  string           `json:"node"`
	State ScrubState       `json:"state"`
	Waits string           `json:"waits,omitempty"` // why, and what ends the wait

	Interval  Seconds    `json:"interval_s"`
	Began     *time.Time `json:"began,omitempty"`     // the newest pass
	Completed *time.Time `json:"completed,omitempty"` // the last that reached its end
	Done      uint64     `json:"done_bytes"`
	Total     uint64     `json:"total_bytes"`
	Rate      float64    `json:"bytes_per_s"`      // rests included
	Left      []Seconds  `json:"left_s,omitempty"` // from, to

	Comparison Comparison    `json:"comparison"`
	Journal    *JournalScrub `json:"journal,omitempty"` // absent if the disk has no open journal

	Found     uint32    `json:"found"`           // ever
	Findings  []Finding `json:"findings"`        // the newest, in order
	Bad       uint64    `json:"bad_shards"`      // not replaced yet
	Unmended  uint64    `json:"unmended_shards"` // of those, tried in vain
	Why       string    `json:"why,omitempty"`   // one of them was
	Lost      uint64    `json:"lost_shards"`     // of those, with too few good ones left
	LostBlobs []string  `json:"lost_blobs,omitempty"`
}

// Name returns the disk's name for people.
func (s *Scrub) Name() string { return diskName(Node{Name: s.Node}, Disk{ID: s.Disk}) }

// Comparison is that of a disk's index with the other holders'.
type Comparison struct {
	Running   bool       `json:"running"`
	Done      uint32     `json:"groups_done"`
	Total     uint32     `json:"groups_total"`
	Completed *time.Time `json:"completed,omitempty"` // all groups were compared since
	Waits     string     `json:"waits,omitempty"`

	owed *time.Time // Completed, or else the start of the node
}

// Finding is damage that a disk has or had.
type Finding struct {
	At      time.Time `json:"at"`
	Segment string    `json:"segment,omitempty"` // a file in the disk's directory
	Offset  uint32    `json:"offset"`
	Shard   string    `json:"shard,omitempty"`
	Cause   string    `json:"cause"`
	By      string    `json:"by"`
	Open    bool      `json:"open"` // neither repaired nor deleted yet
}

// String says what was found where.
func (f Finding) String() string {
	if f.Segment == "" {
		return fmt.Sprintf("%s shard %s, found by %s", f.Cause, f.Shard, f.By)
	}
	return fmt.Sprintf("%s in %s at offset %d, found by %s", f.Cause, f.Segment, f.Offset, f.By)
}

// Scrubs describes every disk whose contents count, whether it reports or not.
func (f *Facts) Scrubs() []Scrub {
	all := []Scrub{}
	for _, row := range f.Disks {
		if !placement.AdminState(row.Admin).Counted() {
			continue
		}
		s := Scrub{
			Disk: placement.DiskID(row.Id), Node: f.nodeName(row.Node), Findings: []Finding{},
			State: ScrubUnknown, Waits: "no report: its node is down or has not opened the disk",
		}
		node := f.ReportOf(row.Node)
		for _, d := range node.GetDisks() {
			if d.Disk != row.Id {
				continue
			}
			if s.Bad = d.Bad; d.Scrub != nil {
				s.setPass(d.Scrub, f.Now)
				s.setDamage(d)
				s.Comparison = comparisonOf(d.Scrub.Comparison, node.StartedMs)
				s.Journal = journalScrubOf(d.Scrub.Journal)
			}
		}
		all = append(all, s)
	}
	slices.SortStableFunc(all, func(a, b Scrub) int { return cmp.Compare(a.Node, b.Node) })
	return all
}

func (s *Scrub) setPass(r *pb.ScrubReport, now time.Time) {
	s.Interval, s.Began, s.Completed = Seconds(r.IntervalMs)/1000, timeOfMs(r.BeganMs), timeOfMs(r.CompletedMs)
	s.Done, s.Total = min(r.Done, r.Total), r.Total
	in := func(ms int64) string { return seconds(time.UnixMilli(ms).Sub(now)).Rough() }
	switch {
	case r.Error != "":
		s.State, s.Waits = ScrubBlocked, r.Error+"; retrying in "+in(r.ResumesMs)
		return
	case !r.Running:
		s.State, s.Waits = ScrubIdle, "the next pass is due in "+in(r.BeganMs+r.IntervalMs)
		return
	case r.FullSpeed:
		s.State, s.Waits = ScrubFullSpeed, ""
	default:
		s.State, s.Waits = ScrubPaced, "rate-limited; resumes in "+in(r.ResumesMs)
	}
	var e estimate
	e.add(float64(s.Total-s.Done), r.Rate, r.MeanRate)
	s.Rate, s.Left = r.Rate, e.span()
}

func (s *Scrub) setDamage(d *pb.DiskReport) {
	s.Found = d.Scrub.Found
	if m := d.Scrub.Mend; m != nil && d.Bad > 0 { // the marks are newer than the last attempt
		s.Unmended, s.Why, s.Lost, s.LostBlobs = min(m.Left, d.Bad), m.Why, min(m.Lost, d.Bad), m.LostBlobs
	}
	for _, f := range d.Scrub.Findings {
		s.Findings = append(s.Findings, Finding{
			At: time.UnixMilli(f.AtMs).UTC(), Segment: f.Segment, Offset: f.Offset, Shard: f.Shard, Cause: f.Cause, By: f.By, Open: f.Open,
		})
	}
}

func comparisonOf(r *pb.ComparisonReport, startedMs int64) Comparison {
	c := Comparison{Running: r.GetRunning(), Done: r.GetDone(), Total: r.GetTotal(), Completed: timeOfMs(r.GetCompletedMs())}
	c.owed = cmp.Or(c.Completed, timeOfMs(startedMs))
	if r.GetError() != "" {
		c.Waits = r.Error + "; retrying every hour"
	}
	return c
}
