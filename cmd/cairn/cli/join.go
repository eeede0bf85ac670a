package cli

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/store"
)

// joinOptions are the flags of `cairn join`.
type joinOptions struct {
	serverOptions
	once      bool
	tokenFile string
}

// joined is the JSON of `cairn join --once`.
type joined struct {
	Node string `json:"node"`
	ID   uint32 `json:"id"`
	Zone string `json:"zone"`
	Dir  string `json:"dir"`
}

// joinTime bounds how long a member may take to let a node in.
const joinTime = time.Minute

func newJoinCommand(g *global) *cobra.Command {
	o := joinOptions{serverOptions: serverOptions{flags: map[string]string{}}}
	c := &cobra.Command{
		Use:   "join [TOKEN | -]",
		Short: "Join a cluster with a join token, then run the node",
		Long: `Join a cluster, then run the node as "cairn server" does. The first node prints a
join token when it bootstraps the cluster, and "cairn node token" creates more.

The token comes from the argument, --token-file, standard input (-), CAIRN_JOIN_TOKEN
or CAIRN_JOIN_TOKEN_FILE. An argument is erased from the process list at once, but
stays in the shell's history and in the arguments of sudo.

If the directory already holds this node, the command only runs it, so it is safe to
repeat. A new token then also tells it where the cluster is, if addresses have changed.`,
		Example: "  cairn join cairn-join-… --dir /var/lib/cairn\n  cairn join --token-file token --config /etc/cairn/node.yaml --once && systemctl start cairn",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			token, err := g.readJoinToken(args, o.tokenFile)
			if err != nil {
				return err
			}
			cfg, err := o.load(g.err)
			if err != nil {
				return err
			}
			return runJoin(c.Context(), g, cfg, token, o)
		},
	}
	o.bind(c)
	c.Flags().BoolVar(&o.once, "once", false, "join and exit; run the node later with cairn server")
	c.Flags().StringVar(&o.tokenFile, "token-file", "", "file that holds the join token (default $CAIRN_JOIN_TOKEN)")
	return c
}

func runJoin(ctx context.Context, g *global, cfg *config.Config, token string, o joinOptions) error {
	cfg.Found = false
	_, err := node.LoadIdentity(cfg.Dir)
	if err != nil && !store.Is(err, store.KindNotFound) {
		return err
	}
	if err != nil && token == "" {
		return usagef("a join token is required: create one with `cairn node token` on a running node (see `cairn join --help`)")
	}
	if err != nil {
		if _, err := pki.ParseToken(token); err != nil {
			return fmt.Errorf("join: %w", err)
		}
		if o.reserved, err = reserveToJoin(cfg, o.once); err != nil {
			return err
		}
		defer o.reserved.Release()
		jctx, cancel := context.WithTimeout(ctx, joinTime)
		defer cancel()
		if err := node.Join(jctx, cfg, token, joinRootKeys(cfg, o.once)...); err != nil {
			return fmt.Errorf("join: %w", err)
		}
	}
	if !o.once {
		if t, err := pki.ParseToken(token); err == nil {
			cfg.Peers = append(cfg.Peers, t.Addrs...)
		}
		return runServer(ctx, g, cfg, &o.serverOptions)
	}
	id, err := node.LoadIdentity(cfg.Dir)
	if err != nil {
		return err
	}
	warnOfOwner(g, cfg)
	return g.resultf(joined{Node: id.Name, ID: uint32(id.Node), Zone: id.Zone, Dir: cfg.Dir},
		"joined as node %d (%s in zone %s); run it with %s", id.Node, id.Name, id.Zone, o.startCommand())
}
