package cli

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/node/topology"
)

const changeHelp = `Every plan gives each disk its share of the data, also those that joined later.
It can also empty nodes (by name) or disks (by number). It is refused, with exit
code 5, if data or metadata would survive less, or a disk would be too full.

--reencode gives a cluster that has grown the wider codes that suit it, and
re-encodes all data in the background. That cannot be undone.`

// changeFlags describe a change of topology.
type changeFlags struct {
	topology.Change
	replace  string
	reencode bool
}

func (f *changeFlags) addTo(c *cobra.Command) {
	c.Flags().StringSliceVar(&f.Drain, "drain", nil, "nodes or disks to empty")
	c.Flags().StringSliceVar(&f.Cancel, "cancel", nil, "nodes or disks whose drain is taken back")
	c.Flags().StringVar(&f.replace, "replace", "", "node to empty in favour of another")
	c.Flags().StringVar(&f.With, "with", "", "the node that replaces it: it has joined, in the same zone")
	c.Flags().StringVar(&f.OneZone, "one-zone", "", "the zone that keeps new objects of the class ONEZONE_IA")
	c.Flags().BoolVar(&f.reencode, "reencode", false, "change to the codes that suit the cluster now")
}

// send posts the change to a path of the admin API.
func (f *changeFlags) send(ctx context.Context, g *global, path string) (plan topology.Plan, err error) {
	if (f.replace == "") != (f.With == "") {
		return plan, usagef("--replace and --with go together")
	}
	if f.replace != "" {
		f.Drain = append(f.Drain, f.replace)
	}
	if f.reencode {
		if len(f.Drain)+len(f.Cancel) > 0 || f.OneZone != "" {
			return plan, usagef("--reencode goes with no other change: apply that first")
		}
		path += "/reencode"
	}
	api, err := g.client()
	if err == nil {
		err = api.post(ctx, path, f.Change, &plan)
	}
	return plan, err
}

func newPlanCommand(g *global) *cobra.Command {
	var change changeFlags
	c := &cobra.Command{
		Use:     "plan",
		Short:   "Show what it would take to rebalance, drain or replace; change nothing",
		Long:    changeHelp,
		Example: "  cairn plan\n  cairn plan --reencode\n  cairn plan --drain b2\n  cairn plan --replace c1 --with c4",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			plan, err := change.send(c.Context(), g, "/v1/plan")
			if err != nil {
				return err
			}
			return writeEither(g, plan, renderPlan(plan)+"Nothing was changed; `cairn apply` with the same flags does it.\n")
		},
	}
	change.addTo(c)
	var wait bool
	status := &cobra.Command{
		Use:     "status",
		Short:   "Show how far the applied plan is, and what is safe to switch off",
		Example: "  cairn plan status --follow",
		Args:    cobra.NoArgs,
		RunE:    func(c *cobra.Command, _ []string) error { return followPlan(c.Context(), g, wait) },
	}
	status.Flags().BoolVar(&wait, "follow", false, "wait until it is complete")
	c.AddCommand(status)
	return c
}

func newApplyCommand(g *global) *cobra.Command {
	var change changeFlags
	var detach bool
	c := &cobra.Command{
		Use:     "apply",
		Short:   "Rebalance, drain or replace, and follow the progress",
		Long:    changeHelp + "\nThe cluster goes on with it if this command ends or nodes restart.",
		Example: "  cairn apply\n  cairn apply --reencode\n  cairn apply --drain 7 --detach\n  cairn apply --cancel 7\n  cairn apply --replace c1 --with c4",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			plan, err := change.send(c.Context(), g, "/v1/apply")
			if err != nil {
				return err
			}
			if detach {
				return writeEither(g, plan, renderPlan(plan)+"Applied; `cairn plan status` shows how far it is.\n")
			}
			fmt.Fprint(g.err, renderPlan(plan))
			return followPlan(c.Context(), g, true)
		},
	}
	change.addTo(c)
	c.Flags().BoolVar(&detach, "detach", false, "return once the plan is stored")
	return c
}

func writeEither(g *global, v any, text string) error {
	if g.json {
		return writeJSON(g.out, v)
	}
	_, err := io.WriteString(g.out, text)
	return err
}

// followPlan shows the progress; with wait also each change of it, until it is complete.
// It fails if another plan takes over, whose success says nothing of this one's drains.
func followPlan(ctx context.Context, g *global, wait bool) error {
	const goesOn = "%w; what was applied goes on: see `cairn plan status --follow`"
	api, err := g.client()
	if err != nil {
		return err
	}
	pt := newPaint(g.err)
	for last := (topology.Progress{}); ; {
		var p topology.Progress
		if err := api.get(ctx, "/v1/plan", &p); err != nil {
			return fmt.Errorf(goesOn, err)
		}
		switch text := renderProgress(p, pt); {
		case last.Plan != 0 && p.Plan != last.Plan:
			return fmt.Errorf(goesOn, fmt.Errorf("plan %d has replaced plan %d", p.Plan, last.Plan))
		case p.Complete || !wait:
			return writeEither(g, p, renderProgress(p, newPaint(g.out)))
		case text != renderProgress(last, pt):
			fmt.Fprint(g.err, text)
		}
		last = p
		select {
		case <-time.After(2 * time.Second):
		case <-ctx.Done():
			return fmt.Errorf(goesOn, ctx.Err())
		}
	}
}
