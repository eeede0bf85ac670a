package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/internal/retry"
)

func newScrubCommand(g *global) *cobra.Command {
	var wait bool
	c := &cobra.Command{
		Use:   "scrub",
		Short: "Show the progress and findings of the background scrub",
		Long: `Every disk verifies all its shards once per scrub_interval (14 days by default), and
compares its index with those of the other disks once a day. Damaged and missing
shards are rebuilt from good ones. Journals are verified and metadata replicas are
compared at the same interval. All of this runs automatically.

--json lists the disks; "cairn scrub metadata --json" lists the Raft groups.`,
		Example: "  cairn scrub\n  cairn scrub --follow\n  cairn scrub --json | jq '.[].findings'",
		Args:    cobra.NoArgs,
		RunE:    func(c *cobra.Command, _ []string) error { return runScrub(c.Context(), g, nil, wait) },
	}
	start := &cobra.Command{
		Use:   "start [DISK...]",
		Short: "Start a scrub now, at full speed",
		Long: `Start a new pass over shards and journals at full speed, and compare the disks'
indexes. Without DISK numbers, scrub all disks and also compare the metadata
replicas. The pass competes with clients for disk bandwidth until it finishes or you
run "cairn scrub throttle".`,
		Example: "  cairn scrub start --follow\n  cairn scrub start 3 4",
		RunE:    func(c *cobra.Command, args []string) error { return runScrubSpeed(c.Context(), g, args, true, wait) },
	}
	metadata := &cobra.Command{
		Use:   "metadata",
		Short: "Show the last replica comparison of each Raft group",
		Long: `All replicas of a Raft group hash their state at the same log index. A replica that
differs from the majority, or cannot read its state, is replaced from a good one.`,
		Example: "  cairn scrub metadata\n  cairn scrub metadata --json | jq '.[].replicas'",
		Args:    cobra.NoArgs,
		RunE:    func(c *cobra.Command, _ []string) error { return runMetadataScrub(c.Context(), g, wait) },
	}
	for _, c := range []*cobra.Command{c, start, metadata} {
		c.Flags().BoolVar(&wait, "follow", false, "wait for full-speed passes and repairs; exit with 1 if damage remains, 3 if a disk or replica was not checked")
	}
	c.AddCommand(start, metadata, &cobra.Command{
		Use:     "throttle [DISK...]",
		Short:   "Return full-speed scrubs to the background rate",
		Example: "  cairn scrub throttle",
		RunE:    func(c *cobra.Command, args []string) error { return runScrubSpeed(c.Context(), g, args, false, false) },
	})
	return c
}

func runScrubSpeed(ctx context.Context, g *global, args []string, full, wait bool) error {
	req := client.ScrubSpeedRequest{FullSpeed: full}
	for _, arg := range args {
		id, err := strconv.ParseUint(arg, 10, 32)
		if err != nil {
			return usagef("%q is not a disk number; `cairn scrub` lists them", arg)
		}
		req.Disks = append(req.Disks, uint32(id))
	}
	api, err := g.client()
	if err != nil {
		return err
	}
	answers, err := api.SetScrubSpeed(ctx, req)
	if err != nil {
		return err
	}
	var missed error
	for _, a := range answers {
		if a.Error != "" {
			fmt.Fprintf(g.err, "cairn: disk %d was skipped: %s\n", a.Disk, a.Error)
			missed = cmderr.Exit(exitUnavailable)
		}
	}
	if err := runScrub(ctx, g, req.Disks, wait); err != nil {
		return err
	}
	return missed
}

// runScrub shows some disks, or all and the metadata; with wait, once they have come to rest.
func runScrub(ctx context.Context, g *global, disks []uint32, wait bool) error {
	var all []client.DiskScrub
	var groups []client.MetadataScrub
	err := followScrub(ctx, g, wait, func(api *cluster) (progress string, err error) {
		if all, err = api.ListDiskScrubs(ctx); err != nil {
			return "", err
		}
		all = slices.DeleteFunc(all, func(s client.DiskScrub) bool { return len(disks) > 0 && !slices.Contains(disks, s.Disk) })
		if len(disks) == 0 {
			groups, err = api.ListMetadataScrubs(ctx)
		}
		switch {
		case slices.ContainsFunc(all, scrubBusy):
			return scrubProgress(all), err
		case slices.ContainsFunc(groups, metadataScrubBusy):
			return metadataScrubProgress(groups), err
		}
		return "", err
	})
	if err != nil {
		return err
	}
	if now := time.Now(); g.json {
		err = writeJSON(g.out, all)
	} else if len(groups) == 0 {
		_, err = io.WriteString(g.out, renderScrubs(all, now))
	} else {
		_, err = io.WriteString(g.out, renderScrubs(all, now)+"\n"+renderMetadataScrubs(groups, now))
	}
	if err != nil || !wait {
		return err
	}
	ofDisks, ofGroups := scrubOutcome(all), metadataScrubOutcome(groups)
	if ofDisks == nil || exitCode(ofGroups) == exitFailed {
		return ofGroups
	}
	return ofDisks
}

// followScrub calls poll once or, with wait, until it reports no more work in progress. It
// shows the progress: on a terminal in one line that changes, else in a line a minute.
func followScrub(ctx context.Context, g *global, wait bool, poll func(*cluster) (progress string, err error)) error {
	api, err := g.client()
	if err != nil {
		return err
	}
	every, format := 60, "%s\n"
	if wait && isTerminal(g.err) {
		every, format = 1, "\r%s\x1b[K"
		defer fmt.Fprintf(g.err, format, "")
	}
	for i := 0; ; i++ {
		progress, err := poll(api)
		if err != nil || !wait || progress == "" {
			return err
		}
		if i%every == 0 {
			fmt.Fprintf(g.err, format, progress)
		}
		if err := retry.Sleep(ctx, time.Second); err != nil {
			return fmt.Errorf("%w; the scrub continues, and `cairn scrub throttle` slows it down", err)
		}
	}
}

func scrubBusy(s client.DiskScrub) bool {
	if j := s.Journal; j != nil && (j.FullSpeed || j.Damaged > j.Unrepaired) {
		return true
	}
	return s.State == client.ScrubFullSpeed || s.Comparison.Running || s.BadShards > s.UnrepairedShards
}

// scrubOutcome is the exit code of a scrub that was followed.
func scrubOutcome(all []client.DiskScrub) (err error) {
	for _, s := range all {
		switch {
		case s.BadShards > 0, s.Journal != nil && s.Journal.Damaged > 0:
			return cmderr.Exit(exitFailed)
		case s.State == client.ScrubUnknown, s.State == client.ScrubBlocked, s.Comparison.Blocker != "", s.Journal != nil && s.Journal.Blocker != "":
			err = cmderr.Exit(exitUnavailable)
		}
	}
	return err
}
