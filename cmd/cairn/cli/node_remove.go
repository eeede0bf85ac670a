package cli

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

func newNodeRemoveCommand(g *global) *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use: "remove NODE", Short: "Permanently remove a drained or lost node",
		Long: `Remove a node from the cluster, its status and its metrics. The node must be drained,
or down. The shards of a node that is down are rebuilt elsewhere at once. On a terminal,
the command asks before it removes a node that holds data.

A removed node can never rejoin with its old state, but a new node can take its name.
If the cluster has no quorum, use "cairn recover".`,
		Example: "  cairn node remove c1", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error { return runNodeRemove(c.Context(), g, args[0], yes) },
	}
	c.Flags().BoolVar(&yes, "yes", false, "do not ask, even if the node holds data")
	return c
}

func runNodeRemove(ctx context.Context, g *global, name string, yes bool) error {
	if !yes && g.canAsk() {
		if err := confirmRemoval(ctx, g, name); err != nil {
			return err
		}
	}
	return runAct(ctx, g, (*client.Client).RemoveNode, name)
}

// confirmRemoval asks the user if the node holds data, and fails unless the answer is yes.
func confirmRemoval(ctx context.Context, g *global, name string) error {
	api, err := g.client()
	if err != nil {
		return err
	}
	holds, err := holdsData(ctx, api.Client, name)
	if err != nil || !holds {
		return err
	}
	fmt.Fprintf(g.prompts(), "Node %s is not drained. If you remove it, its data has less redundancy until it is rebuilt\n", name)
	fmt.Fprintf(g.prompts(), "on other disks, and the node cannot rejoin. `cairn plan --without %s` shows the effect.\n", name)
	if g.confirm(ctx, fmt.Sprintf("Remove %s?", name)) {
		return nil
	}
	return &store.Error{
		Op: "remove node", Kind: store.KindCanceled, Resource: name,
		Hint: fmt.Sprintf("nothing was changed; to move its data first, run `cairn apply --drain %s`", name),
	}
}

// holdsData reports whether a removal would give up shards. A node that responds is removed only
// if it is drained, which the cluster checks.
func holdsData(ctx context.Context, api *client.Client, name string) (bool, error) {
	zones, err := api.ListZones(ctx)
	if err != nil {
		return false, err
	}
	inUse := func(d client.Disk) bool { return d.State != "retired" }
	downWithDisks := func(n client.Node) bool { return n.Name == name && !n.Reachable && slices.ContainsFunc(n.Disks, inUse) }
	if !slices.ContainsFunc(zones, func(z client.Zone) bool { return slices.ContainsFunc(z.Nodes, downWithDisks) }) {
		return false, nil
	}
	progress, err := api.PlanProgress(ctx)
	if err != nil {
		return false, err
	}
	return !slices.ContainsFunc(progress.Drains, func(d client.Drain) bool { return d.Name == "node "+name && d.Safe }), nil
}
