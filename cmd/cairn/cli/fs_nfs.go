package cli

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/client"
)

func newFSNFSCommand(g *global) *cobra.Command {
	c := group("nfs", "Export filesystems over NFS 4.1")
	c.Example = "  cairn fs nfs create home --network 10.0.0.0/16 --root"
	c.AddCommand(newNFSCreateCommand(g), newNFSListCommand(g), newNFSShowCommand(g), newNFSDeleteCommand(g))
	return c
}

func newNFSCreateCommand(g *global) *cobra.Command {
	var networks []string
	var rule client.NFSRule
	update := client.NFSExportUpdate{Enabled: new(true)}
	c := &cobra.Command{
		Use: "create NAME", Short: "Export a filesystem to a network",
		Long: `Switch NFS on for a filesystem, and add a rule for each network to its policy.
Run it again to add a network or to replace a network's rule. Where networks
overlap, the most specific one decides.

NFS has no authentication and no encryption: anyone in the network can act as any
user, and with --root as root. A new filesystem is writable only by root.`,
		Example: "  cairn fs nfs create home --network 10.0.0.0/16 --root\n  cairn fs nfs create home --network 10.9.0.7 --read-only",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if len(networks) == 0 && (!update.TrustPolicy || rule != client.NFSRule{}) {
				return usagef("--network is required (see `%s --help`)", c.CommandPath())
			}
			for _, network := range networks {
				rule.Network = network
				update.Allow = append(update.Allow, rule)
			}
			return updateNFSExport(c.Context(), g, args[0], update)
		},
	}
	f := c.Flags()
	f.StringSliceVar(&networks, "network", nil, "IP address or CIDR prefix of the clients; may be repeated (required without --trust-policy)")
	f.BoolVar(&rule.ReadOnly, "read-only", false, "allow no changes (default false)")
	f.BoolVar(&rule.Root, "root", false, "let uid 0 and gid 0 act as root (default false: they are mapped to 65534)")
	f.StringVar(&rule.AccessPoint, "accesspoint", "", "ID of the only access point that the network may mount (default none)")
	f.BoolVar(&update.TrustPolicy, "trust-policy", false, `also admit whoever the filesystem policy allows as the principal "*" (default false)`)
	return c
}

func newNFSDeleteCommand(g *global) *cobra.Command {
	var update client.NFSExportUpdate
	c := &cobra.Command{
		Use: "delete NAME", Short: "End a filesystem's export, or revoke a network",
		Long: `Switch NFS off for a filesystem and remove its rules, or with --network remove only
that network's. Within two seconds its clients are cut off, or follow the rule of a
wider network. No file is deleted.`,
		Example: "  cairn fs nfs delete home --network 10.9.0.7\n  cairn fs nfs delete home", Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if !c.Flags().Changed("network") {
				update.Enabled = new(false)
			} else if len(update.Revoke) == 0 {
				return usagef("--network is empty (see `%s --help`)", c.CommandPath())
			}
			return updateNFSExport(c.Context(), g, args[0], update)
		},
	}
	c.Flags().StringSliceVar(&update.Revoke, "network", nil, "network whose rule is removed; may be repeated (default all)")
	return c
}

func newNFSListCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the exported filesystems and who may mount them",
		Example: "  cairn fs nfs list", Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			fetch := func(api *cluster) ([]client.NFSExport, error) { return api.ListNFSExports(c.Context()) }
			return list(g, fetch, "FILESYSTEM\tEXPORTED TO", func(x *client.NFSExport) string {
				return x.Filesystem + "\t" + strings.Join(nfsAudience(x), "; ")
			})
		},
	}
}

func newNFSShowCommand(g *global) *cobra.Command {
	return &cobra.Command{
		Use: "show NAME", Short: "Show who may mount a filesystem over NFS, and how",
		Example: "  cairn fs nfs show home", Args: cobra.ExactArgs(1),
		RunE: g.connected(func(c *cobra.Command, api *cluster, args []string) error {
			x, err := api.GetNFSExport(c.Context(), args[0])
			if err != nil {
				return err
			}
			return writeEither(g, x, nfsExportText(x))
		}),
	}
}

func updateNFSExport(ctx context.Context, g *global, name string, update client.NFSExportUpdate) error {
	api, err := g.client()
	if err != nil {
		return err
	}
	x, err := api.UpdateNFSExport(ctx, name, update)
	if err != nil {
		return err
	}
	return writeEither(g, x, nfsExportText(x))
}

func nfsExportText(x *client.NFSExport) string {
	if !x.Enabled {
		return x.Filesystem + " is not exported over NFS\n"
	}
	text := fmt.Sprintf("%s is exported over NFS to:\n  %s\n\n", x.Filesystem, strings.Join(nfsAudience(x), "\n  "))
	if x.Address == "" {
		return text + "This node does not serve NFS: its setting nfs is empty, or the port is in use. `cairn doctor` lists all listeners.\n"
	}
	text += "Mount it as root:\n  " + x.MountCommand + "\n"
	remote := slices.ContainsFunc(x.Rules, func(r client.NFSRule) bool {
		network, _ := netip.ParsePrefix(r.Network)
		return !network.Addr().IsLoopback()
	})
	if at, _ := netip.ParseAddrPort(x.Address); remote && at.Addr().IsLoopback() {
		text += "\nThis node listens for NFS on loopback only. For other hosts, set `nfs: :2049` and restart it.\n"
	}
	return text
}

// nfsAudience describes who may mount an export.
func nfsAudience(x *client.NFSExport) (all []string) {
	for _, r := range x.Rules {
		rights := []string{"read-write", "root squashed"}
		if r.ReadOnly {
			rights[0] = "read-only"
		}
		if r.Root {
			rights[1] = "root allowed"
		}
		if r.AccessPoint != "" {
			rights = append(rights, "only /"+plain(r.AccessPoint))
		}
		if r.Dangling {
			rights = append(rights, "which was deleted")
		}
		all = append(all, fmt.Sprintf("%s (%s)", r.Network, strings.Join(rights, ", ")))
	}
	for _, name := range x.OtherStatements {
		all = append(all, "whoever the policy statement "+plain(name)+" allows")
	}
	if len(all) == 0 {
		return []string{"nobody"}
	}
	for _, name := range x.DenyStatements {
		all = append(all, "except as the policy statement "+plain(name)+" denies (NFS clients are anonymous and have no TLS)")
	}
	return all
}

// nfsChecks returns what `cairn doctor` says of NFS exports. A caller may lack the permission to list them.
func nfsChecks(ctx context.Context, api *cluster) (checks []client.CheckResult) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	exports, _ := api.ListNFSExports(ctx)
	if ctx.Err() != nil {
		return []client.CheckResult{{Name: "nfs-export", OK: true, Conditions: []client.Condition{}, Message: "unknown; try `cairn fs nfs list`"}}
	}
	for _, x := range exports {
		check := client.CheckResult{
			Name: "nfs-export", OK: true, Conditions: []client.Condition{},
			Message: x.Filesystem + " is exported to " + strings.Join(nfsAudience(&x), "; "),
		}
		everyone := slices.ContainsFunc(x.Rules, func(r client.NFSRule) bool { return strings.HasSuffix(r.Network, "/0") })
		if everyone || len(x.OtherStatements) > 0 {
			check.Conditions = append(check.Conditions, client.Condition{
				Name: "nfs-export-open", Severity: client.SeverityWarning, Message: check.Message,
				Remedy: "check that only trusted hosts match, because NFS clients are not authenticated",
			})
		}
		checks = append(checks, check)
	}
	return checks
}
