package cli

import (
	"context"
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newNodeCommand(g *global) *cobra.Command {
	c := group("node", "List and remove nodes, create join tokens, kill or start dev nodes")
	c.Long = `List and remove nodes, and create join tokens. In "cairn dev", you can also kill and start
nodes to try out failures; its gateways keep serving through the remaining nodes.`
	c.Example = "  cairn node list"
	c.AddCommand(newNodeListCommand(g), newNodeTokenCommand(g), newNodeOKToStopCommand(g), newNodeRemoveCommand(g),
		newActCommand(g, (*client.Client).KillNode, "node", "kill", "Stop a node abruptly, like kill -9 (cairn dev only)", "a1"),
		newActCommand(g, (*client.Client).StartNode, "node", "start", "Restart a killed node (cairn dev only)", "a1"))
	c.AddCommand(nodeListing.showCommand(g, "NODE", "Show a node", "cairn node show a1"))
	return c
}

func newZoneCommand(g *global) *cobra.Command {
	c := group("zone", "List zones, and kill or start those of cairn dev")
	c.Example = "  cairn zone kill a && cairn status && cairn zone start a"
	c.AddCommand(
		newActCommand(g, (*client.Client).KillZone, "zone", "kill", "Stop all nodes of a zone abruptly (cairn dev only)", "a"),
		newActCommand(g, (*client.Client).StartZone, "zone", "start", "Restart the nodes of a zone (cairn dev only)", "a"))
	c.AddCommand(zoneListing.listCommand(g, "", "List zones", "cairn zone list"))
	c.AddCommand(zoneListing.showCommand(g, "ZONE", "Show a zone", "cairn zone show a"))
	return c
}

// group is a command that only has others below it.
func group(name, short string) *cobra.Command {
	return &cobra.Command{
		Use: name, Short: short, Args: cobra.NoArgs, Annotations: map[string]string{"group": "true"},
		RunE: func(c *cobra.Command, _ []string) error { return c.Help() },
	}
}

// onlyGroups reports whether c only holds other commands.
func onlyGroups(c *cobra.Command) bool { return c.Annotations["group"] != "" }

func newNodeListCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List zones and nodes", Example: "  cairn node list --json", Args: cobra.NoArgs,
		RunE: g.connected(func(c *cobra.Command, api *cluster, _ []string) error { return runNodeList(c.Context(), g, api) }),
	}
}

func runNodeList(ctx context.Context, g *global, api *cluster) error {
	zones, err := api.ListZones(ctx)
	if err != nil {
		return err
	}
	return g.table(zones, func(w *tabwriter.Writer) {
		fmt.Fprintln(w, nodeListing.heads)
		for _, z := range zones {
			for _, n := range z.Nodes {
				fmt.Fprintln(w, nodeListing.row(&n))
			}
		}
	})
}

// nodeCall is a client method that acts on a node or a zone.
type nodeCall func(*client.Client, context.Context, string) (*client.NodeAction, error)

// newActCommand builds a command that stops or starts nodes.
func newActCommand(g *global, call nodeCall, noun, verb, short, example string) *cobra.Command {
	return &cobra.Command{
		Use:     verb + " " + strings.ToUpper(noun),
		Short:   short,
		Example: fmt.Sprintf("  cairn %s %s %s", noun, verb, example),
		Args:    cobra.ExactArgs(1),
		RunE:    func(c *cobra.Command, args []string) error { return runAct(c.Context(), g, call, args[0]) },
	}
}

func runAct(ctx context.Context, g *global, call nodeCall, name string) error {
	api, err := g.client()
	if err != nil {
		return err
	}
	done, err := call(api.Client, ctx, name)
	if err != nil {
		return err
	}
	past := map[string]string{"kill": "killed", "start": "started", "remove": "removed"}[done.Action]
	return g.result(done, past+" "+strings.Join(done.Nodes, ", "))
}
