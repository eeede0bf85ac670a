package simulator

import (
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/placement"
)

func (r *run) printf(format string, args ...any) { fmt.Fprintf(r.w, format, args...) }

func (r *run) header(build time.Duration) {
	r.printf("%d zones, %d nodes, %d disks of %.0f TB; %d rows built in %v\n", r.cfg.Zones, len(r.Topology.Nodes()),
		len(r.Topology.Disks()), float64(r.cfg.DiskBytes)/1e12, len(r.Rows), build.Round(time.Millisecond))
	for _, p := range r.Policies {
		r.printf("  policy %d: %s\n", p.ID, p.Label)
	}
	r.balance("as built")
}

// balance prints how evenly the standard rows lie, and keeps the fill for the picture.
func (r *run) balance(event string) {
	fill := r.fill(event)
	r.fills = append(r.fills, fill)
	p := r.Policies[0]
	usable := placement.Usable(r.Topology, p.ID, r.Rows)
	r.printf("  balance of %s: %.1f %% of the raw capacity usable; fullest disk %.3f of the mean, %.1f %% full\n",
		p.Code(), 100*usable, 1/usable, 100*fill.fullest())
}

// left prints the normal rows by the redundancy they have while only live disks
// answer.
func (r *run) left(live func(placement.DiskID) bool) {
	for _, h := range placement.Margins(r.Topology, r.Policies, r.Rows, live, nil) {
		r.printf("  policy %d, %s, spare shards:", h.Policy, r.policy[h.Policy].Code())
		for left, n := range h.Left {
			if n > 0 {
				r.printf(" %d left: %d rows;", left, n)
			}
		}
		if h.Unreadable > 0 {
			r.printf(" unreadable: %d rows;", h.Unreadable)
		}
		r.printf(" now %v\n", h.Margin)
	}
}

func (r *run) slots() (n int) {
	for i := range r.Rows {
		n += len(r.Rows[i].Holders)
	}
	return n
}

func duration(d time.Duration, exact bool) string {
	if !exact {
		return "at least " + d.Round(time.Minute).String()
	}
	return d.Round(time.Minute).String()
}
