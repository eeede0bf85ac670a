package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/health"
)

const changeHelp = `Every plan rebalances the data, so that each disk holds its share, including disks
that were added later. A plan can also drain nodes (by name) or disks (by number).
It is rejected with exit code 5 if it would overfill a disk.

If the erasure codes do not fit the disks that remain, the data is re-encoded to
narrower ones. The plan lists the protection that is lost. Before such a loss, apply
asks on a terminal; otherwise it needs --yes, and exits with 5 without it.

After a cluster has grown, --reencode switches to the wider erasure codes that now
fit, and re-encodes all data in the background. This cannot be undone. See
docs/operate/scale.md.`

// changeFlags describe a change of topology.
type changeFlags struct {
	client.TopologyChange
	replace  string
	reencode bool
}

func (f *changeFlags) addTo(c *cobra.Command) {
	c.Flags().StringSliceVar(&f.Drain, "drain", nil, "node names or disk numbers to drain (default none)")
	c.Flags().StringSliceVar(&f.Cancel, "cancel", nil, "nodes or disks whose drain to cancel (default none)")
	c.Flags().StringVar(&f.replace, "replace", "", "node to drain and replace (default none)")
	c.Flags().StringVar(&f.With, "with", "", "replacement node, already joined in the same zone (required with --replace)")
	c.Flags().StringVar(&f.OneZone, "one-zone", "", "zone for new ONEZONE_IA objects (default unchanged)")
	c.Flags().BoolVar(&f.reencode, "reencode", false, "switch to the erasure codes that fit the cluster now; irreversible")
}

// send posts the change to a path of the admin API.
func (f *changeFlags) send(ctx context.Context, g *global, apply bool) (*client.Plan, error) {
	if (f.replace == "") != (f.With == "") {
		return nil, usagef("--replace and --with must be used together")
	}
	if f.replace != "" {
		f.Drain = append(f.Drain, f.replace)
	}
	if f.reencode {
		if len(f.Drain)+len(f.Cancel) > 0 || f.OneZone != "" {
			return nil, usagef("--reencode cannot be combined with another change; apply that change first")
		}
	}
	api, err := g.client()
	switch {
	case err != nil:
		return nil, err
	case f.reencode && apply:
		return api.ApplyReencode(ctx)
	case f.reencode:
		return api.PlanReencode(ctx)
	case apply:
		return applyChange(ctx, g, api, f.TopologyChange)
	}
	return api.Plan(ctx, f.TopologyChange)
}

func newPlanCommand(g *global) *cobra.Command {
	var change changeFlags
	var without []string
	c := &cobra.Command{
		Use:     "plan",
		Short:   "Preview a rebalance, drain, replacement, re-encoding or outage",
		Long:    changeHelp + "\n\n--without shows what stays readable and writable if zones, nodes or disks fail.",
		Example: "  cairn plan\n  cairn plan --reencode\n  cairn plan --drain b2\n  cairn plan --replace c1 --with c4\n  cairn plan --without a,b1",
		Args: func(c *cobra.Command, args []string) error {
			if len(without) > 0 {
				return nil // more zones and nodes
			}
			return cobra.NoArgs(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error {
			if len(without) > 0 {
				if change.reencode || len(change.Drain)+len(change.Cancel) > 0 || change.replace+change.With+change.OneZone != "" {
					return usagef("--without cannot be combined with a change")
				}
				return runPlanOutage(c.Context(), g, splitNames(append(without, args...)))
			}
			plan, err := change.send(c.Context(), g, false)
			if err != nil {
				return err
			}
			command := "cairn apply"
			if plan.NeedsConsent {
				command += " --yes"
			}
			return writeEither(g, plan, renderPlan(*plan)+"Nothing was changed. To apply this plan, run `"+command+"` with the same flags.\n")
		},
	}
	change.addTo(c)
	c.Flags().StringSliceVar(&without, "without", nil, "zones, nodes and disk numbers whose failure to predict (default none)")
	var wait bool
	status := &cobra.Command{
		Use:     "status",
		Short:   "Show the plan's progress and what is safe to switch off",
		Example: "  cairn plan status --follow",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			return followPlan(c.Context(), g, func(*client.PlanProgress) bool { return !wait })
		},
	}
	status.Flags().BoolVar(&wait, "follow", false, "wait for completion; exit with 1 if another plan replaces this one")
	c.AddCommand(status)
	return c
}

func newApplyCommand(g *global) *cobra.Command {
	var change changeFlags
	var detach bool
	c := &cobra.Command{
		Use:     "apply",
		Short:   "Apply a plan and follow its progress",
		Long:    changeHelp + "\n\nThe plan continues if this command exits or nodes restart.",
		Example: "  cairn apply\n  cairn apply --reencode\n  cairn apply --drain 7 --detach\n  cairn apply --drain c1,c2 --yes\n  cairn apply --cancel 7\n  cairn apply --replace c1 --with c4",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			plan, err := change.send(c.Context(), g, true)
			if err != nil {
				return err
			}
			if detach {
				return writeEither(g, plan, renderPlan(*plan)+"Applied; `cairn plan status` shows the progress.\n")
			}
			fmt.Fprint(g.err, renderPlan(*plan))
			return followPlan(c.Context(), g, awaitsOnlyAccept)
		},
	}
	change.addTo(c)
	c.Flags().BoolVar(&change.AcceptLessProtection, "yes", false, "accept the loss of protection that the plan lists")
	c.Flags().BoolVar(&detach, "detach", false, "return as soon as the plan is stored")
	return c
}

func writeEither(g *global, v any, text string) error {
	if g.json {
		return writeJSON(g.out, v)
	}
	_, err := io.WriteString(g.out, text)
	return err
}

// awaitsOnlyAccept reports whether the rest of a plan waits for `cairn restore accept`. It is false
// while a drain is unfinished: scripts switch the hardware off when apply succeeds.
func awaitsOnlyAccept(p *client.PlanProgress) bool {
	draining := slices.ContainsFunc(p.Drains, func(d client.Drain) bool { return !d.Safe })
	return !draining && p.Reencoding != nil && slices.Contains(p.Reencoding.Blockers, health.AwaitsAccept)
}

// followPlan shows each change of the progress, until the plan is complete or has come far enough.
// It fails if another plan takes over, whose success says nothing of this one's drains.
func followPlan(ctx context.Context, g *global, enough func(*client.PlanProgress) bool) error {
	const goesOn = "%w; the applied plan continues: see `cairn plan status --follow`"
	api, err := g.client()
	if err != nil {
		return err
	}
	pt := newPaint(g.err)
	for last := (client.PlanProgress{}); ; {
		p, err := api.PlanProgress(ctx)
		if err != nil {
			return fmt.Errorf(goesOn, err)
		}
		switch text := renderProgress(*p, pt); {
		case last.Plan != 0 && p.Plan != last.Plan:
			return fmt.Errorf(goesOn, fmt.Errorf("plan %d has replaced plan %d", p.Plan, last.Plan))
		case p.Complete || enough(p):
			return writeEither(g, p, renderProgress(*p, newPaint(g.out)))
		case text != renderProgress(last, pt):
			fmt.Fprint(g.err, text)
		}
		last = *p
		if err := retry.Sleep(ctx, 2*time.Second); err != nil {
			return fmt.Errorf(goesOn, err)
		}
	}
}
