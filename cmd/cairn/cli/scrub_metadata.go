package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/cairn-storage/cairn/node/health"
)

func runMetadataScrub(ctx context.Context, g *global, wait bool) error {
	var groups []health.MetadataScrub
	err := followScrub(ctx, g, wait, func(api *client) (progress string, err error) {
		groups = nil
		if err = api.get(ctx, "/v1/scrub/metadata", &groups); slices.ContainsFunc(groups, metadataScrubBusy) {
			progress = metadataScrubProgress(groups)
		}
		return progress, err
	})
	if err != nil {
		return err
	}
	if g.json {
		err = writeJSON(g.out, groups)
	} else {
		_, err = io.WriteString(g.out, renderMetadataScrubs(groups, time.Now()))
	}
	if err != nil || !wait {
		return err
	}
	return metadataScrubOutcome(groups)
}

func metadataScrubBusy(s health.MetadataScrub) bool {
	return s.State == health.ScrubFullSpeed || slices.ContainsFunc(s.Replicas, func(r health.ReplicaScrub) bool {
		return r.State == health.ReplicaReplacing && r.Waits == ""
	})
}

// metadataScrubOutcome is the exit code of a scrub that was followed.
func metadataScrubOutcome(groups []health.MetadataScrub) (err error) {
	for _, s := range groups {
		leftOut := slices.ContainsFunc(s.Replicas, func(r health.ReplicaScrub) bool { return r.State == health.ReplicaLeftOut })
		switch {
		case s.Damaged() > 0:
			return silentError{exitFailed}
		case leftOut, s.State == health.ScrubUnknown, s.State == health.ScrubBlocked:
			err = silentError{exitUnavailable}
		}
	}
	return err
}

func metadataScrubProgress(groups []health.MetadataScrub) string {
	var done, damaged int
	var read uint64
	for _, s := range groups {
		if s.State != health.ScrubFullSpeed {
			done++
		}
		damaged, read = damaged+s.Damaged(), read+s.Read
	}
	return fmt.Sprintf("metadata: compared %d of %d groups, read %s of those in progress, %d replicas to replace", done, len(groups), size(read), damaged)
}

func renderMetadataScrubs(groups []health.MetadataScrub, now time.Time) string {
	b := &textBuffer{}
	printTable(b, func(w *tabwriter.Writer) {
		fmt.Fprintln(w, "GROUP\tSTATE\tCOMPARED\tAT INDEX\tEQUAL\tWAITING")
		for _, s := range groups {
			figures := "-\t-"
			if s.Index > 0 {
				equal := slices.DeleteFunc(slices.Clone(s.Replicas), func(r health.ReplicaScrub) bool { return r.State != health.ReplicaEqual })
				figures = fmt.Sprintf("%d\t%d of %d", s.Index, len(equal), len(s.Replicas))
			}
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", s.Name, s.State, ago(now, s.Compared), figures, orDash(s.Waits))
		}
	})
	for _, s := range groups {
		for _, r := range s.Replicas {
			var notes []string
			if r.Why != "" {
				notes = append(notes, fmt.Sprintf("%s: %s", r.State, r.Why))
			}
			if r.Waits != "" {
				notes = append(notes, "repair waiting: "+r.Waits)
			}
			if r.Replaced > 0 {
				notes = append(notes, fmt.Sprintf("replaced %s (%d in all): %s", ago(now, r.ReplacedAt), r.Replaced, r.ReplacedWhy))
			}
			if len(notes) > 0 {
				fmt.Fprintf(b, "\n%s on %s\n", s.Name, r.Node)
			}
			for _, note := range notes {
				fmt.Fprintf(b, "  %s\n", plain(note))
			}
		}
	}
	return b.String()
}
