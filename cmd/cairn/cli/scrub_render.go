package cli

import (
	"fmt"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/cairn-storage/cairn/node/health"
)

func renderScrubs(all []health.Scrub, now time.Time) string {
	b := &textBuffer{}
	printTable(b, func(w *tabwriter.Writer) {
		fmt.Fprintln(w, "NODE\tDISK\tSTATE\tDONE\tRATE\tLEFT\tLAST PASS\tCOMPARED\tFOUND\tWAITING")
		for _, s := range all {
			fmt.Fprintf(w, "%s\t%d\t%s\t%s\t%s\n", s.Node, s.Disk, s.State, scrubFigures(s, now), orDash(s.Waits))
		}
	})
	for _, s := range all {
		notes := scrubNotes(s, now)
		if len(notes) > 0 {
			fmt.Fprintf(b, "\n%s\n", s.Name())
		}
		for _, note := range notes {
			fmt.Fprintf(b, "  %s\n", plain(note))
		}
	}
	return b.String()
}

func scrubFigures(s health.Scrub, now time.Time) string {
	if s.State == health.ScrubUnknown {
		return "-\t-\t-\t-\t-\t-"
	}
	rate, compared := "-", ago(now, s.Comparison.Completed)
	if s.Rate > 0 {
		rate = size(uint64(s.Rate)) + "/s"
	}
	if c := s.Comparison; c.Running || c.Waits != "" {
		compared = fmt.Sprintf("%d of %d groups", c.Done, c.Total)
	}
	return fmt.Sprintf("%s of %s\t%s\t%s\t%s\t%s\t%d", size(s.Done), size(s.Total), rate, timeRange(s.Left), ago(now, s.Completed), compared, s.Found)
}

func scrubNotes(s health.Scrub, now time.Time) (notes []string) {
	if n := int(s.Found) - len(s.Findings); n > 0 {
		notes = append(notes, fmt.Sprintf("%d earlier findings: see the node's log", n))
	}
	for _, f := range s.Findings {
		state := "resolved"
		if f.Open {
			state = "not repaired yet"
		}
		notes = append(notes, fmt.Sprintf("%s: %s; %s", ago(now, &f.At), f, state))
	}
	for _, blob := range s.LostBlobs {
		notes = append(notes, "lost: "+blob)
	}
	if n := int(s.Lost) - len(s.LostBlobs); n > 0 {
		notes = append(notes, fmt.Sprintf("lost: %d more blobs", n))
	}
	if s.Unmended > s.Lost {
		notes = append(notes, "repair waiting: "+s.Why)
	}
	if s.Comparison.Waits != "" {
		notes = append(notes, "comparison waiting: "+s.Comparison.Waits)
	}
	if s.Journal != nil {
		notes = append(notes, journalScrubNotes(s.Journal, now)...)
	}
	return notes
}

func journalScrubNotes(j *health.JournalScrub, now time.Time) (notes []string) {
	if j.Running && j.Total > 0 {
		notes = append(notes, fmt.Sprintf("journal: verified %s of %s", size(j.Done), size(j.Total)))
	}
	if j.Found > 0 {
		notes = append(notes, fmt.Sprintf("journal: %d found, %d not repaired yet; last %s: %s", j.Found, j.Damaged, ago(now, j.FoundAt), j.Last))
	}
	for _, volume := range j.Lost {
		notes = append(notes, "lost: recent writes of "+volume)
	}
	if j.Why != "" {
		notes = append(notes, "journal repair waiting: "+j.Why)
	}
	if j.Waits != "" {
		notes = append(notes, "journal check waiting: "+j.Waits)
	}
	return notes
}

// scrubProgress sums up the disks in a line. The time left is that of the slowest.
func scrubProgress(all []health.Scrub) string {
	var sum health.Scrub
	for _, s := range all {
		sum.Bad += s.Bad
		if j := s.Journal; j != nil {
			sum.Bad += uint64(j.Damaged)
			sum.Done, sum.Total = sum.Done+j.Done, sum.Total+j.Total
		}
		sum.Comparison.Done += s.Comparison.Done
		sum.Comparison.Total += s.Comparison.Total
		if s.State == health.ScrubFullSpeed || s.State == health.ScrubIdle {
			sum.Done, sum.Total, sum.Rate = sum.Done+s.Done, sum.Total+s.Total, sum.Rate+s.Rate
			if slices.Compare(s.Left, sum.Left) > 0 {
				sum.Left = s.Left
			}
		}
	}
	line := fmt.Sprintf("read %s of %s", size(sum.Done), size(sum.Total))
	if sum.Left != nil {
		line += fmt.Sprintf(", %s/s, %s left", size(uint64(sum.Rate)), timeRange(sum.Left))
	} else {
		line += fmt.Sprintf(", compared %d of %d groups", sum.Comparison.Done, sum.Comparison.Total)
	}
	return fmt.Sprintf("%s, %d to repair", line, sum.Bad)
}

func timeRange(r []health.Seconds) string {
	if len(r) != 2 {
		return "-"
	}
	if from, to := r[0].Rough(), r[1].Rough(); from != to {
		return from + " to " + to
	}
	return "about " + r[0].Rough()
}

func ago(now time.Time, t *time.Time) string {
	if t == nil {
		return "not yet"
	}
	return since(now, t) + " ago"
}
