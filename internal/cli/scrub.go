package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"cairn/node/admin"
	"cairn/node/health"
	"cairn/placement"
)

func newScrubCommand(g *global) *cobra.Command {
	var wait bool
	c := &cobra.Command{
		Use:   "scrub",
		Short: "Show how far the disks have been checked, and what was found",
		Long: `Every disk reads all it holds once in 14 days (scrub_interval), and compares its
index with those of the other disks once a day. What is damaged or missing is
rebuilt from good shards. Nothing needs to be started for that.`,
		Example: "  cairn scrub\n  cairn scrub --follow\n  cairn scrub --json | jq '.[].findings'",
		Args:    cobra.NoArgs,
		RunE:    func(c *cobra.Command, _ []string) error { return runScrub(c.Context(), g, nil, wait) },
	}
	start := &cobra.Command{
		Use:   "start [DISK...]",
		Short: "Check all disks, or some, now and at full speed",
		Long: `Begin a new pass at full speed, and a comparison of indexes. It competes with
clients for the disks until it is complete, or until "cairn scrub pace".`,
		Example: "  cairn scrub start --follow\n  cairn scrub start 3 4",
		RunE:    func(c *cobra.Command, args []string) error { return runScrubSpeed(c.Context(), g, args, true, wait) },
	}
	for _, c := range []*cobra.Command{c, start} {
		c.Flags().BoolVar(&wait, "follow", false, "wait for passes at full speed and for repairs; exit code 1 if damage remains, 3 if a disk was not checked")
	}
	c.AddCommand(start, &cobra.Command{
		Use:     "pace [DISK...]",
		Short:   "Have passes at full speed go on at the usual pace",
		Example: "  cairn scrub pace",
		RunE:    func(c *cobra.Command, args []string) error { return runScrubSpeed(c.Context(), g, args, false, false) },
	})
	return c
}

func runScrubSpeed(ctx context.Context, g *global, args []string, full, wait bool) error {
	req := admin.ScrubSpeed{FullSpeed: full}
	for _, arg := range args {
		id, err := strconv.ParseUint(arg, 10, 32)
		if err != nil {
			return usagef("%q is not the number of a disk; `cairn scrub` lists them", arg)
		}
		req.Disks = append(req.Disks, placement.DiskID(id))
	}
	api, err := g.client()
	if err != nil {
		return err
	}
	var answers []admin.ScrubAnswer
	if err := api.post(ctx, "/v1/scrub", req, &answers); err != nil {
		return err
	}
	var missed error
	for _, a := range answers {
		if a.Error != "" {
			fmt.Fprintf(g.err, "cairn: disk %d is left out: %s\n", a.Disk, a.Error)
			missed = silentError{exitUnavailable}
		}
	}
	if err := runScrub(ctx, g, req.Disks, wait); err != nil {
		return err
	}
	return missed
}

// runScrub shows some disks, or all; with wait, once they have come to rest.
func runScrub(ctx context.Context, g *global, disks []placement.DiskID, wait bool) error {
	all, err := getScrubs(ctx, g, disks, wait)
	if err != nil {
		return err
	}
	if g.json {
		err = writeJSON(g.out, all)
	} else {
		_, err = io.WriteString(g.out, renderScrubs(all, time.Now()))
	}
	if err != nil || !wait {
		return err
	}
	return scrubOutcome(all)
}

// getScrubs tells of the progress while it waits: on a terminal in one line that
// changes, else in a line a minute.
func getScrubs(ctx context.Context, g *global, disks []placement.DiskID, wait bool) ([]health.Scrub, error) {
	api, err := g.client()
	if err != nil {
		return nil, err
	}
	every, format := 60, "%s\n"
	if wait && isTerminal(g.err) {
		every, format = 1, "\r%s\x1b[K"
		defer fmt.Fprintf(g.err, format, "")
	}
	for i := 0; ; i++ {
		var all []health.Scrub
		if err := api.get(ctx, "/v1/scrub", &all); err != nil {
			return nil, err
		}
		all = slices.DeleteFunc(all, func(s health.Scrub) bool { return len(disks) > 0 && !slices.Contains(disks, s.Disk) })
		if !wait || !slices.ContainsFunc(all, scrubBusy) {
			return all, nil
		}
		if i%every == 0 {
			fmt.Fprintf(g.err, format, scrubProgress(all))
		}
		select {
		case <-time.After(time.Second):
		case <-ctx.Done():
			return nil, fmt.Errorf("%w; the scrub goes on, and `cairn scrub pace` slows it down", ctx.Err())
		}
	}
}

func scrubBusy(s health.Scrub) bool {
	return s.State == health.ScrubFullSpeed || s.Comparison.Running || s.Bad > s.Unmended
}

// scrubOutcome is the exit code of a scrub that was followed.
func scrubOutcome(all []health.Scrub) (err error) {
	for _, s := range all {
		switch {
		case s.Bad > 0:
			return silentError{exitFailed}
		case s.State == health.ScrubUnknown, s.State == health.ScrubBlocked, s.Comparison.Waits != "":
			err = silentError{exitUnavailable}
		}
	}
	return err
}
