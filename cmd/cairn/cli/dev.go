package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/account/iam/keysource"
	"github.com/cairn-storage/cairn/internal/obs"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/server"
)

// devOptions are the flags of `cairn dev`.
type devOptions struct {
	layout  local.Layout
	nbdTLS  bool
	command []string

	file     string
	flags    map[string]string // settings by their path in the file
	settings *config.Config    // see loadSettings
}

// devRegion is the region of a cluster that has none set.
const devRegion = keysource.DefaultRegion

func newDevCommand(g *global) *cobra.Command { return devCommand(g, noPreparation) }

func devCommand(g *global, prepare preparation) *cobra.Command {
	o := devOptions{}
	c := &cobra.Command{
		Use:   "dev [flags] [-- COMMAND [ARG…]]",
		Short: "Run a whole cluster in this process",
		Long: `Run a whole cluster in this process, for development and tests. By default it has
six nodes in three zones, with S3 at 127.0.0.1:9000 and the admin API and the
web console at 127.0.0.1:9001. Data stays in --dir and is there again at the next
start.

With a COMMAND, the cluster starts silently and runs the command with
AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION,
AWS_DEFAULT_REGION and CAIRN_ADMIN set. It then stops, and cairn exits with the
command's status.

It reads the same settings as "cairn server", from flags, CAIRN_* variables and
--config. CAIRN_ROOT_ACCESS_KEY and CAIRN_ROOT_SECRET_KEY choose the access key.`,
		Example: `  cairn dev
  cairn dev --bucket photos --new-buckets classic
  cairn dev --dir /tmp/c --s3 127.0.0.1:0 --admin 127.0.0.1:0 -- sh -c 'aws s3 mb s3://b && aws s3 ls'`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) > 0 && c.ArgsLenAtDash() != 0 {
				return fmt.Errorf("unknown argument %q: the command must follow --", args[0])
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			o.command = args
			if err := o.loadSettings(c.Flags(), os.Environ(), g.err); err != nil {
				return err
			}
			if err := prepare(c.Context(), o.settings); err != nil {
				return err
			}
			return runDev(c.Context(), g, o)
		},
	}
	f := c.Flags()
	f.String("dir", "./cairn-data", "directory for the data, credentials and log of the cluster")
	f.IntVar(&o.layout.Zones, "zones", 3, "number of zones; fixed at the first start")
	f.IntVar(&o.layout.Nodes, "nodes", 2, "number of nodes in each zone; fixed at the first start")
	f.BoolVar(&o.layout.Archive, "archive", false, "give each node an archive disk for GLACIER and DEEP_ARCHIVE; fixed at the first start (default false)")
	f.String("one-zone", "", "zone that stores the ONEZONE_IA class; fixed at the first start (default none)")
	f.String("s3", "127.0.0.1:9000", "address of S3 and the other AWS APIs; port 0 picks a free port")
	f.String("admin", "127.0.0.1:9001", "address of the admin API; port 0 picks a free port")
	f.String("nbd", "", "address for NBD clients of volumes (default 127.0.0.1:10809, or a free port if that is in use)")
	f.BoolVar(&o.nbdTLS, "nbd-tls", false, "require TLS and a client certificate from 'cairn volume certificate' for NBD (default false)")
	f.String("files", "", "address for filesystem mounts (default 127.0.0.1:9002, or a free port if that is in use)")
	f.String("nfs", "", "address for NFS clients (default 127.0.0.1:2049, or a free port if that is in use)")
	f.String("log-level", "info", "lowest level written to DIR/cairn.log: debug, info, warn or error; debug also logs each request")
	// A zero duration selects the default.
	f.Duration("restore-time", 0, config.Lookup("restore_time").Help())
	f.Duration("down-out", 0, config.Lookup("down_out").Help())
	o.bindSettings(f)
	return c
}

func runDev(ctx context.Context, g *global, o devOptions) (err error) {
	if err := o.layout.Validate(); err != nil {
		return err
	}
	set := o.settings
	if set.Dir, err = filepath.Abs(set.Dir); err != nil {
		return err
	}
	lock, err := lockDir(set.Dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.release()) }()
	if err := checkPorts([]port{{"the admin API", set.Admin}, {"S3", set.S3}}); err != nil {
		return err
	}
	log, logFile, err := devLog(o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, logFile.Close()) }()
	return serveDev(ctx, g, o, recentLog.Tee(log))
}

// serveDev runs the cell and its services until ctx or the command ends.
func serveDev(ctx context.Context, g *global, o devOptions, log *slog.Logger) (err error) {
	quiet := len(o.command) > 0
	if !quiet && !g.json {
		fmt.Fprintf(g.err, "starting %s in %s in %s …\n", counted(o.layout.Zones*o.layout.Nodes, "node"), counted(o.layout.Zones, "zone"), o.settings.Dir)
	}
	rootKeys, err := rootKeysOf(o.settings.Encryption)
	if err != nil {
		return err
	}
	rootAccess, err := rootAccessKey()
	if err != nil {
		return err
	}
	stopTracing, err := obs.StartTracing(ctx, o.settings.OTLP, "dev", node.Version)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stopTracing()) }()
	cell, err := local.Open(ctx, local.Config{
		Dir: o.settings.Dir, Layout: o.layout, Machines: server.StateMachines(), Logger: log, Configure: o.configureNode,
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cell.Close()) }()
	if err := cell.WaitReady(ctx); err != nil {
		return err
	}
	cfg := o.serverConfig(cell, log)
	cfg.RootKeys, cfg.RootAccess = rootKeys, rootAccess
	var lost error
	cfg.WatchRestore = noteLoss(watchRestore(g, o.settings.Dir), &lost)
	s, err := server.Start(ctx, cfg)
	if errors.Is(err, server.ErrNoNode) {
		return fmt.Errorf("%w; see %s for the reasons", err, filepath.Join(o.settings.Dir, devLogFile))
	} else if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	// The key is shown only when it is created, so create it after every port is open.
	keys, created, err := s.RootCredentials(ctx)
	if err != nil {
		return err
	}
	if err := s.CreateBuckets(ctx); err != nil {
		return err
	}
	at := s.Addresses()
	run := &devRun{Dir: o.settings.Dir, Layout: o.layout, Region: o.settings.Region, S3: at.S3, NBD: at.NBD, Files: at.Files, NFS: at.NFS, Admin: at.Admin, keys: keys}
	if created {
		run.AccessKey, run.Secret = keys.AccessKey, keys.Secret
	}
	if quiet {
		return cmp.Or(runCommand(ctx, g, o.command, run), lost)
	}
	run.Console = s.ConsoleLink(keys)
	if err := run.print(g); err != nil {
		return err
	}
	printKit(g.err, s.UnsavedKit(ctx))
	<-ctx.Done()
	if !g.json {
		fmt.Fprintln(g.err, "\nstopping …")
	}
	return nil
}

// serverConfig describes the services of the dev cluster.
func (o *devOptions) serverConfig(cell *local.Cell, log *slog.Logger) server.Config {
	cfg := server.Config{
		Settings: *o.settings,
		Engine:   cell, Names: cell.Store(), Nodes: cell.Live, Dev: cell, Zones: devZones(o.layout),
		Logger: log, RequestLogger: requestLog(log, o.settings.LogLevel), RecentLog: &recentLog,
	}
	// The fallbacks let a second dev cluster run beside the first.
	if host, _, err := net.SplitHostPort(o.settings.NFS); err == nil {
		cfg.NFSFallback = net.JoinHostPort(host, "0")
	}
	if o.settings.NBD == "" {
		cfg.Settings.NBD, cfg.NBDFallback = "127.0.0.1:10809", "127.0.0.1:0"
	}
	if o.settings.Files == "" {
		cfg.Settings.Files, cfg.FilesFallback = "127.0.0.1:9002", "127.0.0.1:0"
	}
	return cfg
}

// devZones are a, b and so on.
func devZones(l local.Layout) (zones []string) {
	for z := range l.Zones {
		zones = append(zones, string(rune('a'+z)))
	}
	return zones
}

// devLogFile is the log of the running cell; that of the run before has ".old"
// behind its name.
const devLogFile = "cairn.log"

func devLog(o devOptions) (*slog.Logger, io.Closer, error) {
	level, err := logLevel(o.settings.LogLevel)
	if err != nil {
		return nil, nil, err
	}
	path := filepath.Join(o.settings.Dir, devLogFile)
	if err := os.Rename(path, path+".old"); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, nil, err
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, nil, err
	}
	return slog.New(slog.NewTextHandler(f, &slog.HandlerOptions{Level: level})), f, nil
}
