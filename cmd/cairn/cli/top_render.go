package cli

import (
	"fmt"
	"io"
	"time"

	"github.com/cairn-storage/cairn/client"
)

// The columns have fixed widths, so that they do not move between frames.
const topRateColumns = "%-7s %6s %5s %8s %8s %7s %7s\n"

func renderTop(f *topFrame, p paint) string {
	var b textBuffer
	fmt.Fprintf(&b, "%s ", f.At.Local().Format(time.TimeOnly))
	if f.Error != "" {
		fmt.Fprintf(&b, "%s %s\n", p.red("no status:"), plain(f.Error))
	} else {
		fmt.Fprintf(&b, "%s: %s\n", p.bold(verdictWord(p, f.Verdict)), plain(f.headline))
	}
	if f.Repair != nil {
		renderTopRepair(&b, f.Repair, p)
	}
	if len(f.Nodes) == 0 {
		return b.String()
	}
	width := len("cluster")
	for _, n := range f.Nodes {
		width = max(width, len(n.Name))
	}
	head := func(name, cpu, memory string) string { return fmt.Sprintf("%-*s %5s %8s  ", width, name, cpu, memory) }
	fmt.Fprintf(&b, "\n%s"+topRateColumns, head("NODE", "CPU", "MEMORY"), "SERVICE", "REQ/S", "ERR/S", "IN/S", "OUT/S", "P50", "P99")
	rows := func(name string, u topUsage, idleToo bool, note string) {
		first := head(name, fmt.Sprintf("%.0f%%", 100*u.CPU), size(u.RSS))
		left := first
		for _, service := range topServiceNames {
			if r := u.Services[service]; idleToo && service != "nfs" || r.Requests > 0 {
				renderRates(&b, left, service, r)
				left = head("", "", "")
			}
		}
		if left == first {
			fmt.Fprintf(&b, "%s%s\n", left, note)
		}
	}
	rows("cluster", f.topUsage, true, "")
	b.WriteString("\n")
	for _, n := range f.Nodes {
		switch n.State {
		case "silent":
			fmt.Fprintf(&b, "%s%s\n", head(n.Name, "-", "-"), p.red("does not respond"))
		case "unsupported":
			fmt.Fprintf(&b, "%s%s\n", head(n.Name, "-", "-"), "starting")
		case "up":
			rows(n.Name, n.topUsage, false, "idle")
		default:
			rows(n.Name, n.topUsage, false, n.State)
		}
	}
	return b.String()
}

func renderRates(w io.Writer, left, service string, r *topRates) {
	fmt.Fprintf(w, "%s"+topRateColumns, left, service, shortRate(r.Requests), shortRate(r.Errors),
		size(uint64(r.Received)), size(uint64(r.Sent)), shortLatency(r.P50), shortLatency(r.P99))
}

func renderTopRepair(b *textBuffer, r *topRepair, p paint) {
	if r.SlotsMoving+r.SlotsLost == 0 {
		b.WriteString("repair   nothing is moving\n")
	} else {
		fmt.Fprintf(b, "repair   %d of %d placement groups are settled; %s moving, %d waiting for a disk\n",
			r.GroupsDone, r.GroupsTotal, counted(r.SlotsMoving, "shard"), r.SlotsLost)
		fmt.Fprintf(b, "         %s%s\n", p.bar(r.GroupsDone, r.GroupsTotal), paceWords(r.Pace))
	}
	renderWaits(b, r.Blockers)
	if r.BacklogBlobs > 0 {
		renderJob(b, p, r.Backlog, "backlog", counted(r.BacklogBlobs, "blob")+" with missing shards")
	}
	renderReencoding(b, r.Reencoding, p)
}

func shortRate(n float64) string {
	if n > 0 && n < 10 {
		return fmt.Sprintf("%.1f", max(n, 0.1))
	}
	return fmt.Sprintf("%.0f", n)
}

func shortLatency(s client.Seconds) string {
	switch {
	case s == 0:
		return "-"
	case s < 0.001:
		return fmt.Sprintf("%.2f ms", 1000*s)
	case s < 0.01:
		return fmt.Sprintf("%.1f ms", 1000*s)
	case s < 1:
		return fmt.Sprintf("%.0f ms", 1000*s)
	}
	return fmt.Sprintf("%.1f s", s)
}
