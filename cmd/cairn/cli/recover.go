package cli

import (
	"context"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newRecoverCommand(g *global) *cobra.Command {
	var req client.RecoveryRequest
	var yes bool
	c := &cobra.Command{
		Use:   "recover --lost NODE,...",
		Short: "Make a working cluster from the nodes that remain",
		Long: `Remove nodes that are lost for good, and restore the quorum of every Raft group from
the remaining nodes. Run it against any one of them; all of them must be up.

Power off the lost nodes first. A node that is only cut off goes on serving old data,
and with enough others it accepts writes, until it reaches one of the remaining nodes.

Without --yes it shows the plan and changes nothing. The plan checks metadata, shards
and volume journals. If it cannot rule out a loss, it says what may be lost, and the
command needs --accept-loss. Three of six voters have all metadata, but not always all
data. If metadata may be lost, garbage collection is held until you run
"cairn restore accept". The lost nodes can never rejoin with their old state.

An interrupted recovery continues when you run the command again. See
docs/operate/failures.md.`,
		Example: "  cairn recover --lost a1,a2,b1\n  cairn recover --lost a1,a2,b1 --yes",
		// People also separate the names with spaces.
		Args: cobra.ArbitraryArgs,
		RunE: func(c *cobra.Command, more []string) error {
			if len(req.Lost) == 0 {
				return usagef("name the lost nodes with --lost")
			}
			req.Lost = splitNames(append(req.Lost, more...))
			return runRecover(c.Context(), g, req, yes)
		},
	}
	c.Flags().StringSliceVar(&req.Lost, "lost", nil, "names of the nodes that are lost for good (required)")
	c.Flags().BoolVar(&yes, "yes", false, "carry out the plan; irreversible")
	c.Flags().BoolVar(&req.AcceptLoss, "accept-loss", false, "recover even if acknowledged writes may be lost")
	return c
}

// splitNames accepts names that are separated by commas, spaces or both.
func splitNames(lists []string) []string {
	return strings.Fields(strings.ReplaceAll(strings.Join(lists, " "), ",", " "))
}

func runRecover(ctx context.Context, g *global, req client.RecoveryRequest, yes bool) error {
	api, err := g.client()
	if err != nil {
		return err
	}
	step := api.PlanRecovery
	doing := "recover: inspecting the remaining nodes"
	if yes {
		step = api.Recover
		doing = "recover: fencing the lost nodes and electing leaders"
	}
	stop := showProgress(g.err, func() string { return doing })
	plan, err := step(ctx, req)
	stop()
	if err != nil {
		return err
	}
	return writeEither(g, plan, renderRecovery(plan))
}

func renderRecovery(p *client.RecoveryPlan) string {
	w := &textBuffer{}
	if len(p.Lost) > 0 {
		fmt.Fprintf(w, "Lost:      %s\n", strings.Join(p.Lost, ", "))
	}
	fmt.Fprintf(w, "Remaining: %s\n\n", strings.Join(p.Survivors, ", "))
	printTable(w, func(tw *tabwriter.Writer) {
		fmt.Fprintln(tw, "GROUP\tVOTERS LEFT\tACTION")
		for _, g := range p.Groups {
			action := "none: it has a quorum"
			if g.Action != "keep" {
				action = fmt.Sprintf("%s from the log of %s, up to entry %d", g.Action, g.From, g.Index)
			}
			fmt.Fprintf(tw, "%s\t%d of %d\t%s\n", g.Name, g.Surviving, g.Voters, action)
		}
	})
	flags := "--yes"
	if len(p.Losses) > 0 {
		flags += " --accept-loss"
	}
	renderRecoveryLosses(w, p)
	if p.Generation != 0 {
		fmt.Fprintf(w, "\nThe recovery begins generation %d. Garbage collection is held until you run\n`cairn restore accept`.\n", p.Generation)
	} else if p.CollectionHeld {
		fmt.Fprintln(w, "\nGarbage collection is held until you run `cairn restore accept`.")
	}
	if p.Finalizes {
		fmt.Fprintln(w, "It also finalizes the upgrade: no node can go back to its previous release.")
	}
	if len(p.Lost) > 0 {
		fmt.Fprintf(w, "\n%s\n\n", powerOffWarning(p))
	}
	if p.Done {
		fmt.Fprintln(w, "The cluster is recovered. Join new nodes to restore its redundancy (`cairn node token`).\n`cairn restore check` lists any data that cannot be read.")
	} else {
		fmt.Fprintf(w, "Nothing was changed. To recover, repeat the command with %s.\n", flags)
	}
	return w.String()
}

func renderRecoveryLosses(w *textBuffer, p *client.RecoveryPlan) {
	switch {
	case len(p.Losses) > 0:
		fmt.Fprintln(w, "\nData may be lost:")
		for _, loss := range p.Losses {
			fmt.Fprintf(w, "  - %s\n", plain(loss))
		}
	case p.CollectionHeld || p.Generation != 0:
		fmt.Fprintln(w, "\nThis run loses nothing more, but an earlier recovery or restore may have lost\nacknowledged writes.")
	case len(p.Lost) == 0:
		fmt.Fprintln(w, "\nThe named nodes were removed earlier. This run loses nothing more.")
	default:
		fmt.Fprintln(w, "\nNo acknowledged write is lost: the remaining nodes have all metadata, enough\nshards of every placement group, and the flushed writes of every volume.")
	}
	if len(p.VolumesImpaired) > 0 {
		fmt.Fprintf(w, "\nAs after a power failure, these volumes may lose writes that their clients had not\nflushed, and may be marked impaired: %s\n", plain(strings.Join(p.VolumesImpaired, ", ")))
	}
}

func powerOffWarning(p *client.RecoveryPlan) string {
	advice := "Power off %s first."
	if p.Done {
		advice = "Keep %s powered off, and keep their disks."
	}
	return fmt.Sprintf(advice, strings.Join(p.Lost, ", ")) +
		"\nNodes that are only cut off go on serving old data, and may accept writes that are\nthen lost, until they reach one of the remaining nodes."
}
