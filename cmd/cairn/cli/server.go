package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cairn-storage/cairn/internal/cmderr"
	"github.com/cairn-storage/cairn/internal/kube"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/store"
)

// serverOptions are the flags of `cairn server`.
type serverOptions struct {
	file  string
	flags map[string]string // settings by their path in the file

	tokenDir, tokenSecret     string
	kubernetesNode, zoneLabel string

	reserved *node.Reservation // from before the first change until the node has its disks

	testClock      string
	testMaxVersion uint32 // see config.Config.MaxVersion
}

// preparation runs between reading the settings and starting nodes.
type preparation func(context.Context, *config.Config) error

func noPreparation(context.Context, *config.Config) error { return nil }

func newServerCommand(g *global) *cobra.Command { return serverCommand(g, noPreparation) }

func serverCommand(g *global, prepare preparation) *cobra.Command {
	o := serverOptions{flags: map[string]string{}}
	var once bool
	c := &cobra.Command{
		Use:   "server",
		Short: "Run one node of a cluster",
		Long: `Run one node of a cluster. Flags override CAIRN_* environment variables, which
override the configuration file; see docs/reference/config.md.

Start the first node once with --bootstrap. It creates the cluster, and prints its
access key and the command that adds the next node. Leave the flag out afterwards:
it does nothing while the directory holds a node, but if the directory is lost it
can create a second, empty cluster. With --once the command exits when the cluster
exists, so that a service manager can run the node.

Containers that share a directory can use --token-dir instead of "cairn join". Each
node keeps a join token there, and a node with an empty directory joins with one.
--bootstrap then acts only while no node has ever written to that directory.

In Kubernetes, --token-secret does the same with a Secret. All pods may have
--bootstrap: it acts only in the one whose name ends in "-0", and only while none of
its peers responds. With --kubernetes-node, a new node takes its zone from that
node's label. Without the label, it is in the zone "default".

SIGTERM hands the node's Raft leaderships and volumes to other nodes, lets
running requests finish, and exits. SIGHUP reloads the TLS certificate files, and
opens the disks that were added to the configuration file.`,
		Example: "  cairn server --bootstrap --dir /var/lib/cairn --disk /srv/cairn/1 --disk /srv/cairn/2\n  cairn server --config /etc/cairn/node.yaml --bootstrap --once && systemctl start cairn",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			cfg, err := o.load(g.err)
			if err != nil {
				return err
			}
			if err := prepare(c.Context(), cfg); err != nil {
				return err
			}
			if once {
				return runBootstrap(c.Context(), g, cfg, &o)
			}
			return runServer(c.Context(), g, cfg, &o)
		},
	}
	o.bind(c)
	c.Flags().BoolVar(&once, "once", false, "with --bootstrap: create the cluster, print a join token and exit")
	c.Flags().StringVar(&o.tokenDir, "token-dir", "", "directory shared by all nodes, through which they exchange join tokens (default none)")
	c.Flags().StringVar(&o.tokenSecret, "token-secret", "", "Kubernetes Secret through which the pods of a StatefulSet exchange join tokens (default none)")
	c.Flags().StringVar(&o.kubernetesNode, "kubernetes-node", "", "Kubernetes node that runs this pod, whose label gives a new node its zone (default none)")
	c.Flags().StringVar(&o.zoneLabel, "zone-label", kube.ZoneLabel, "with --kubernetes-node: the label that names the zone")
	return c
}

// bind adds --config and a flag for each setting.
func (o *serverOptions) bind(c *cobra.Command) {
	f := c.Flags()
	f.StringVar(&o.file, "config", "", "YAML configuration file (default none)")
	f.StringVar(&o.testClock, testClockFlag, "", "")
	f.Lookup(testClockFlag).Hidden = true
	f.Uint32Var(&o.testMaxVersion, "test-max-version", 0, "")
	f.Lookup("test-max-version").Hidden = true
	for _, k := range config.Keys() {
		bindSetting(f, k, o.flags)
	}
}

// bindSetting adds the flag of a setting, which writes its value to into.
func bindSetting(f *pflag.FlagSet, k config.Key, into map[string]string) *pflag.Flag {
	flag := f.VarPF(&settingFlag{key: k, into: into}, k.Flag, "", k.Help())
	if k.Type == "bool" {
		flag.NoOptDefVal = "true"
	}
	return flag
}

// settingFlag is a flag that overrides a setting.
type settingFlag struct {
	key  config.Key
	into map[string]string
}

func (v *settingFlag) String() string { return "" }

func (v *settingFlag) Set(s string) error {
	if v.key.Path == "bucket" {
		s = strings.Join(namesOf(strings.Split(s, ","), bucketArg), ",")
	}
	if earlier := v.into[v.key.Path]; v.key.Type == "list" && earlier != "" && s != "" {
		s = earlier + "," + s
	}
	v.into[v.key.Path] = s
	return nil
}

func (v *settingFlag) Type() string { return v.key.Type }

func (o *serverOptions) source() config.Source {
	return config.Source{File: o.file, Env: os.Environ(), Flags: o.flags}
}

// load reads the configuration, and prints its warnings.
func (o *serverOptions) load(warnings io.Writer) (*config.Config, error) {
	cfg, problems := config.Check(o.source())
	for _, p := range problems.Warnings() {
		fmt.Fprintf(warnings, "cairn: %v\n", p)
	}
	if err := problems.Err(); err != nil {
		return nil, cmderr.Usage(err)
	}
	cfg.MaxVersion = min(version.Cluster(o.testMaxVersion), version.Max)
	node.CompleteConfig(cfg)
	return cfg, nil
}

// tokenStore returns nil if no flag names one.
func (o *serverOptions) tokenStore(cfg *config.Config) (tokenStore, error) {
	switch {
	case o.tokenDir == "" && o.tokenSecret == "":
		return nil, nil
	case o.tokenDir != "" && o.tokenSecret != "":
		return nil, usagef("give either --token-dir or --token-secret, not both")
	case cfg.Admin == "" && o.tokenDir != "":
		return nil, usagef("--token-dir needs the admin API, which creates the tokens: set admin")
	case cfg.Admin == "":
		return nil, usagef("--token-secret needs the admin API, which creates the tokens: set admin")
	case o.tokenDir != "":
		return tokenDir(o.tokenDir), nil
	}
	api, err := kube.InCluster()
	if err != nil {
		return nil, usagef("--token-secret: %w; outside Kubernetes, use --token-dir", err)
	}
	return tokenSecret{api, o.tokenSecret}, nil
}

// runServer runs the node of cfg.Dir, founding it first if that is asked for.
func runServer(ctx context.Context, g *global, cfg *config.Config, o *serverOptions) error {
	// SIGHUP means reload and must never end the node. One that arrives before the
	// services run is handled once they do.
	hup := make(chan os.Signal, 1)
	signal.Notify(hup, syscall.SIGHUP)
	defer signal.Stop(hup)
	log, err := serverLog(g, cfg)
	if err != nil {
		return err
	}
	tokens, err := o.tokenStore(cfg)
	if err != nil {
		return err
	}
	if o.reserved == nil { // `cairn join` has taken it already
		if o.reserved, err = reserveToRun(cfg, cfg.Found || tokens != nil); err != nil {
			return err
		}
	}
	defer o.reserved.Release()
	restored, err := node.RestoreFromMirror(cfg)
	if err != nil {
		return err
	}
	if restored {
		fmt.Fprintf(g.err, "%s was empty; restored it from the metadata mirror on the data disks\n", cfg.Dir)
		node.CompleteConfig(cfg)
	}
	if err := o.applyNBDDefault(ctx, cfg, restored); err != nil {
		return err
	}
	if err := o.adoptZone(ctx, cfg, log); err != nil {
		return err
	}
	if err := joinByTokens(ctx, tokens, cfg, log); err != nil {
		return err
	}
	founded, err := foundIfAsked(ctx, cfg)
	if err != nil {
		return err
	}
	lock, err := lockDir(cfg.Dir)
	if err != nil {
		return err
	}
	stop, err := publishTokens(ctx, tokens, *cfg, log)
	if err != nil {
		return errors.Join(err, lock.release())
	}
	defer stop()
	for ; ; founded = false {
		p := &process{g: g, cfg: cfg, log: log, founded: founded, fatal: make(chan error, 1), hup: hup, options: o}
		if err := p.run(ctx); !errors.Is(err, node.ErrRestart) {
			return errors.Join(err, lock.release())
		}
		log.Warn("restarting the node to copy its metadata from other nodes")
		cfg.Disks = p.node.Disks()
	}
}

// foundIfAsked makes a new cluster in an empty directory.
func foundIfAsked(ctx context.Context, cfg *config.Config) (founded bool, err error) {
	id, err := node.LoadIdentity(cfg.Dir)
	switch {
	case err == nil && (id.Name != cfg.Name || id.Zone != cfg.Zone):
		return false, &store.Error{
			Op: "start", Kind: store.KindConflict, Resource: cfg.Dir,
			Err:  fmt.Errorf("it belongs to node %s in zone %s, not to %s in %s", id.Name, id.Zone, cfg.Name, cfg.Zone),
			Hint: "a node cannot change its name or zone; restore the old values, or join as a new node with an empty directory",
		}
	case store.Is(err, store.KindNotFound) && cfg.Found:
		if err := node.Unawaited(ctx, cfg); err != nil {
			return false, err
		}
		return true, node.Found(cfg)
	}
	return false, err
}

func serverLog(g *global, cfg *config.Config) (*slog.Logger, error) {
	level, err := logLevel(cfg.LogLevel)
	if err != nil {
		return nil, err
	}
	return slog.New(slog.NewTextHandler(g.err, &slog.HandlerOptions{Level: level})), nil
}

// serverEvent is a line of `cairn server --json`.
type serverEvent struct {
	Event       string     `json:"event"` // serving, invitation, ready
	Node        string     `json:"node"`
	Listen      string     `json:"listen,omitempty"`
	Console     string     `json:"console,omitempty"`
	Admin       string     `json:"admin,omitempty"`
	S3          string     `json:"s3,omitempty"`
	NBD         string     `json:"nbd,omitempty"`
	NFS         string     `json:"nfs,omitempty"`
	Files       string     `json:"files,omitempty"`
	Token       string     `json:"token,omitempty"`
	Expires     *time.Time `json:"expires,omitempty"`
	Credentials string     `json:"credentials,omitempty"` // the file with the root user's keys

	// The root account's key, in the process that bootstraps the cluster.
	AccessKey string `json:"access_key_id,omitempty"`
	Secret    string `json:"secret_access_key,omitempty"`
}
