package cli

import (
	"context"
	"fmt"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/cmderr"
)

func runMetadataScrub(ctx context.Context, g *global, wait bool) error {
	var groups []client.MetadataScrub
	err := followScrub(ctx, g, wait, func(api *cluster) (progress string, err error) {
		groups, err = api.ListMetadataScrubs(ctx)
		if slices.ContainsFunc(groups, metadataScrubBusy) {
			progress = metadataScrubProgress(groups)
		}
		return progress, err
	})
	if err != nil {
		return err
	}
	err = writeEither(g, groups, renderMetadataScrubs(groups, time.Now()))
	if err != nil || !wait {
		return err
	}
	return metadataScrubOutcome(groups)
}

func metadataScrubBusy(s client.MetadataScrub) bool {
	return s.State == client.ScrubFullSpeed || slices.ContainsFunc(s.Replicas, func(r client.ReplicaScrub) bool {
		return r.State == "replacing" && r.Blocker == ""
	})
}

// metadataScrubOutcome is the exit code of a scrub that was followed.
func metadataScrubOutcome(groups []client.MetadataScrub) (err error) {
	for _, s := range groups {
		leftOut := slices.ContainsFunc(s.Replicas, func(r client.ReplicaScrub) bool { return r.State == "left-out" })
		switch {
		case damagedReplicas(s) > 0:
			return cmderr.Exit(exitFailed)
		case leftOut, s.State == client.ScrubUnknown, s.State == client.ScrubBlocked:
			err = cmderr.Exit(exitUnavailable)
		}
	}
	return err
}

func metadataScrubProgress(groups []client.MetadataScrub) string {
	var done, damaged int
	var read uint64
	for _, s := range groups {
		if s.State != client.ScrubFullSpeed {
			done++
		}
		damaged += damagedReplicas(s)
		read += s.ReadBytes
	}
	return fmt.Sprintf("metadata: compared %d of %d groups, read %s of those in progress, %d replicas to replace", done, len(groups), size(read), damaged)
}

func renderMetadataScrubs(groups []client.MetadataScrub, now time.Time) string {
	b := &textBuffer{}
	printTable(b, func(w *tabwriter.Writer) {
		fmt.Fprintln(w, "GROUP\tSTATE\tCOMPARED\tAT INDEX\tEQUAL\tWAITING")
		for _, s := range groups {
			figures := "-\t-"
			if s.Index > 0 {
				equal := slices.DeleteFunc(slices.Clone(s.Replicas), func(r client.ReplicaScrub) bool { return r.State != "equal" })
				figures = fmt.Sprintf("%d\t%d of %d", s.Index, len(equal), len(s.Replicas))
			}
			fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", s.Name, s.State, ago(now, s.Compared), figures, orDash(s.Blocker))
		}
	})
	for _, s := range groups {
		for _, r := range s.Replicas {
			var notes []string
			if r.Reason != "" {
				notes = append(notes, fmt.Sprintf("%s: %s", r.State, r.Reason))
			}
			if r.Blocker != "" {
				notes = append(notes, "repair waiting: "+r.Blocker)
			}
			if r.Replaced > 0 {
				notes = append(notes, fmt.Sprintf("replaced %s (%d in all): %s", ago(now, r.ReplacedAt), r.Replaced, r.ReplacedReason))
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

// damagedReplicas counts the replicas of a group that still need to be replaced.
func damagedReplicas(s client.MetadataScrub) (n int) {
	for _, r := range s.Replicas {
		switch r.State {
		case "replacing", "differs", "unreadable", "disputed":
			n++
		}
	}
	return n
}
