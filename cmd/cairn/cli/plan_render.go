package cli

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/cairn-storage/cairn/client"
)

func renderPlan(p client.Plan) string {
	w := &textBuffer{}
	renderPolicies(w, p)
	if p.Slots == 0 && len(p.Reencode) == 0 {
		fmt.Fprintln(w, "No data needs to move.")
	} else if p.Slots > 0 {
		fmt.Fprintf(w, "To move: %d slots, about %s, taking at least %s under load\nIdeal:   %d slots, about %s%s\n",
			p.Slots, size(uint64(p.Bytes)), rough(p.MinDuration), p.IdealSlots, size(uint64(p.IdealBytes)), overIdeal(p.Slots, p.IdealSlots))
	}
	printTable(w, func(tw *tabwriter.Writer) {
		for _, d := range p.Disks {
			fmt.Fprintf(tw, "  %s\tdisk %d\tfrom %d\tto %d slots\n", d.Node, d.Disk, d.Before, d.After)
		}
	})
	for _, v := range p.Replicas {
		if v.To == "" {
			fmt.Fprintf(w, "Group %s continues without the voting replica of %s.\n", v.Group, v.From)
		} else {
			fmt.Fprintf(w, "The voting replica of %s in group %s moves to %s.\n", v.From, v.Group, v.To)
		}
	}
	if len(p.Losses) > 0 {
		fmt.Fprintln(w, "Protection that is lost:")
	}
	for _, l := range p.Losses {
		fmt.Fprintf(w, "  %s\n    as designed: survives %s\n    afterwards:  survives %s\n", plain(l.Of), plain(l.Before), plain(l.After))
	}
	return w.String()
}

func overIdeal(slots, ideal int) string {
	if ideal == 0 {
		return ""
	}
	return fmt.Sprintf(" (the plan: %+.1f %%)", 100*float64(slots-ideal)/float64(ideal))
}

func renderProgress(p client.PlanProgress, pt paint) string {
	if p.Plan == 0 {
		return "No plan was applied.\n"
	}
	w, state := &textBuffer{}, "in progress"
	if p.Complete {
		state = "complete"
	}
	fmt.Fprintf(w, "Plan %d is %s: %d of %d slots moved, ideal %d%s\n", p.Plan, state, p.Done, p.Total, p.Ideal, overIdeal(p.Total, p.Ideal))
	if p.Done < p.Total && p.Reencoding == nil {
		fmt.Fprintf(w, "  %s%s\n", pt.bar(p.Done, p.Total), paceWords(p.Pace))
	}
	if r := p.Reencoding; r != nil {
		renderReencoding(w, r, pt)
		p.Blockers = slices.DeleteFunc(slices.Clone(p.Blockers), func(s string) bool { return slices.Contains(r.Blockers, s) })
	}
	renderWaits(w, p.Blockers)
	for _, d := range p.Drains {
		if d.Safe {
			fmt.Fprintf(w, "  %s is safe to switch off: no data, Raft vote or journal depends on it\n", d.Name)
		} else {
			fmt.Fprintf(w, "  %s must stay on: %s\n", d.Name, plain(strings.Join(d.Blockers, "; ")))
		}
	}
	return w.String()
}

func renderPolicies(w *textBuffer, p client.Plan) {
	if p.CanWiden {
		fmt.Fprintln(w, "Other erasure codes now fit the cluster better: see `cairn plan --reencode`.")
	}
	for _, label := range p.NewPolicies {
		fmt.Fprintf(w, "New policy: %s\n", plain(label))
	}
	for _, r := range p.Reencode {
		gain := "frees " + size(uint64(max(r.Bytes-r.NewBytes, 0)))
		if r.NewBytes > r.Bytes {
			gain = "takes " + size(uint64(r.NewBytes-r.Bytes)) + " more"
		}
		fmt.Fprintf(w, "To re-encode: %d placement groups, about %s on disk; that %s\n  from %s\n  to   %s\n",
			r.Groups, size(uint64(r.Bytes)), gain, plain(r.From), plain(r.To))
		if r.FromClass != r.ToClass {
			fmt.Fprintf(w, "  The %s class no longer fits; its data moves to the %s class.\n", plain(r.FromClass), plain(r.ToClass))
		}
	}
	if len(p.Reencode) > 0 {
		fmt.Fprintln(w, "This cannot be undone. A metadata backup cannot locate data that was re-encoded after it\nwas taken, so take backups during the re-encoding and one at the end.")
	}
}

func renderReencoding(w *textBuffer, r *client.Reencoding, pt paint) {
	if r != nil {
		fmt.Fprintf(w, "policy   %d of %d placement groups are re-encoded\n         %s%s\n", r.Done, r.Total, pt.bar(r.Done, r.Total), paceWords(r.Pace))
		renderWaits(w, r.Blockers)
	}
}
