package cli

import (
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/node/health"
)

// bar draws how much is done, and a space; nothing where p does not paint.
func (p paint) bar(done, total int) string {
	const width = 20
	if !p || total <= 0 {
		return ""
	}
	n := width * min(max(done, 0), total) / total
	return "[" + p.green(strings.Repeat("#", n)) + strings.Repeat("-", width-n) + "] "
}

func paceWords(p health.Pace) string { return rateWords(size(p.Rate), p.Left) }

func rateWords(perSecond string, left []health.Seconds) string {
	if len(left) != 2 {
		return perSecond + "/s, time left unknown"
	}
	return fmt.Sprintf("%s/s, %s to %s left", perSecond, left[0].Rough(), left[1].Rough())
}

// renderJob writes a headline and, below it, how far a job is and what it waits for.
func renderJob(b *textBuffer, p paint, j health.Job, name, headline string) {
	fmt.Fprintf(b, "%-8s %s\n", name, headline)
	if j.Total > 0 {
		done, rate := fmt.Sprintf("%d of %d %s", j.Done, j.Total, j.Unit), fmt.Sprintf("%.1f", j.Rate)
		if j.Unit == health.UnitBytes {
			done, rate = size(j.Done)+" of "+size(j.Total), size(uint64(j.Rate))
		}
		fmt.Fprintf(b, "         %s%s, %s\n", p.bar(int(j.Done), int(j.Total)), done, rateWords(rate, j.Left))
	}
	renderWaits(b, j.Waits)
}

func passWords(j health.Job) string {
	if j.Total == 0 {
		return "idle"
	}
	return "running"
}

func renderWaits(b *textBuffer, waits []string) {
	for _, why := range waits {
		fmt.Fprintf(b, "  waiting: %s\n", plain(why))
	}
}
