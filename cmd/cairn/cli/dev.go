package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/server"
)

// devOptions are the flags of `cairn dev`.
type devOptions struct {
	dir         string
	layout      local.Layout
	s3          string
	admin       string
	nbd         string
	nbdTLS      bool
	files       string
	logLevel    string
	downOut     time.Duration
	restoreTime time.Duration
	encryption  config.Encryption
	command     []string

	egressAllow []string
}

// devRegion is the region that a dev cell's clients sign for.
const devRegion = "us-east-1"

func newDevCommand(g *global) *cobra.Command {
	o := devOptions{}
	c := &cobra.Command{
		Use:   "dev [flags] [-- COMMAND [ARG…]]",
		Short: "Run a whole cluster in this process",
		Long: `Run a whole cluster in this process, for development and tests. By default it has
six nodes in three zones, with S3 at 127.0.0.1:9000 and the admin API at
127.0.0.1:9001. Data stays in --dir and is there again at the next start.

With a COMMAND, the cluster starts silently and runs the command with
AWS_ENDPOINT_URL, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION,
AWS_DEFAULT_REGION and CAIRN_ADMIN set. It then stops, and cairn exits with the
command's status.`,
		Example: `  cairn dev
  cairn dev --dir /tmp/c --s3 127.0.0.1:0 --admin 127.0.0.1:0 -- sh -c 'aws s3 mb s3://b && aws s3 ls'`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) > 0 && c.ArgsLenAtDash() != 0 {
				return fmt.Errorf("unknown argument %q: the command must follow --", args[0])
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			o.command = args
			return runDev(c.Context(), g, o)
		},
	}
	f := c.Flags()
	f.StringVar(&o.dir, "dir", "./cairn-data", "directory for the data, credentials and log of the cluster")
	f.IntVar(&o.layout.Zones, "zones", 3, "number of zones; fixed at the first start")
	f.IntVar(&o.layout.Nodes, "nodes", 2, "number of nodes in each zone; fixed at the first start")
	f.BoolVar(&o.layout.Archive, "archive", false, "give each node an archive disk for GLACIER and DEEP_ARCHIVE; fixed at the first start (default false)")
	f.StringVar(&o.layout.OneZone, "one-zone", "", "zone that stores the ONEZONE_IA class; fixed at the first start (default none)")
	f.StringVar(&o.s3, "s3", "127.0.0.1:9000", "address of S3 and the other AWS APIs; port 0 picks a free port")
	f.StringVar(&o.admin, "admin", "127.0.0.1:9001", "address of the admin API; port 0 picks a free port")
	f.StringVar(&o.nbd, "nbd", "", "address for NBD clients of volumes (default 127.0.0.1:10809, or a free port if that is in use)")
	f.BoolVar(&o.nbdTLS, "nbd-tls", false, "require TLS and a client certificate from 'cairn volume certificate' for NBD (default false)")
	f.StringVar(&o.files, "files", "", "address for filesystem mounts (default 127.0.0.1:9002, or a free port if that is in use)")
	f.StringVar(&o.logLevel, "log-level", "info", "lowest level written to DIR/cairn.log: debug, info, warn or error; debug also logs each request")
	// These flags are settings of `cairn server` too. Their zero values select the defaults.
	f.StringSliceVar(&o.egressAllow, "egress-allow", nil, config.Lookup("egress_allow").Help())
	f.DurationVar(&o.restoreTime, "restore-time", 0, config.Lookup("restore_time").Help())
	f.DurationVar(&o.downOut, "down-out", 0, config.Lookup("down_out").Help())
	f.StringVar(&o.encryption.Default, "encryption-default", config.Default().Encryption.Default, config.Lookup("encryption.default").Help())
	f.Lookup("encryption-default").DefValue = "" // Help states it already
	return c
}

func runDev(ctx context.Context, g *global, o devOptions) (err error) {
	if err := o.layout.Validate(); err != nil {
		return err
	}
	if _, err := egress.New(o.egressAllow); err != nil {
		return usagef("--egress-allow: %w", err)
	}
	if err := o.encryption.Validate(); err != nil {
		return usagef("%v", err)
	}
	if o.dir, err = filepath.Abs(o.dir); err != nil {
		return err
	}
	lock, err := lockDir(o.dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.release()) }()
	log, logFile, err := devLog(o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, logFile.Close()) }()
	return serveDev(ctx, g, o, log)
}

// serveDev runs the cell and its services until ctx or the command ends.
func serveDev(ctx context.Context, g *global, o devOptions, log *slog.Logger) (err error) {
	quiet := len(o.command) > 0
	if !quiet && !g.json {
		fmt.Fprintf(g.err, "starting %d nodes in %d zones in %s …\n", o.layout.Zones*o.layout.Nodes, o.layout.Zones, o.dir)
	}
	cell, err := local.Open(ctx, local.Config{
		Dir: o.dir, Layout: o.layout, Machines: server.StateMachines(), Logger: log, DownOut: o.downOut,
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cell.Close()) }()
	if err := cell.WaitReady(ctx); err != nil {
		return err
	}
	s, err := server.Start(ctx, o.serverConfig(cell, log))
	if errors.Is(err, server.ErrNoNode) {
		return fmt.Errorf("%w; see %s for the reasons", err, filepath.Join(o.dir, devLogFile))
	} else if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	// The key is shown only when it is created, so create it after every port is open.
	keys, created, err := s.RootCredentials(ctx)
	if err != nil {
		return err
	}
	at := s.Addresses()
	run := &devRun{Dir: o.dir, Layout: o.layout, Region: devRegion, S3: at.S3, NBD: at.NBD, Files: at.Files, Admin: at.Admin, keys: keys}
	if created {
		run.AccessKey, run.Secret = keys.AccessKey, keys.Secret
	}
	if quiet {
		return runCommand(ctx, g, o.command, run)
	}
	if err := run.print(g); err != nil {
		return err
	}
	<-ctx.Done()
	if !g.json {
		fmt.Fprintln(g.err, "\nstopping …")
	}
	return nil
}

// serverConfig describes the services of the dev cluster.
func (o *devOptions) serverConfig(cell *local.Cell, log *slog.Logger) server.Config {
	cfg := server.Config{
		Settings: config.Config{
			// A dev cluster always serves S3 and the admin API: an empty address means any port.
			S3: cmp.Or(o.s3, ":0"), Admin: cmp.Or(o.admin, ":0"), NBD: o.nbd, Files: o.files,
			Dir: o.dir, Region: devRegion, NBDTLS: config.ClientTLS{Auto: o.nbdTLS},
			EgressAllow: o.egressAllow, Encryption: o.encryption, RestoreTime: o.restoreTime,
		},
		Engine: cell, Names: cell.Store(), Nodes: cell.Live, Dev: cell, Zones: devZones(o.layout),
		Logger: log, RequestLogger: requestLog(log, o.logLevel),
	}
	// The fallbacks let a second dev cluster run beside the first.
	if o.nbd == "" {
		cfg.Settings.NBD, cfg.NBDFallback = "127.0.0.1:10809", "127.0.0.1:0"
	}
	if o.files == "" {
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
	level, err := logLevel(o.logLevel)
	if err != nil {
		return nil, nil, err
	}
	path := filepath.Join(o.dir, devLogFile)
	if err := os.Rename(path, path+".old"); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, nil, err
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, nil, err
	}
	return slog.New(slog.NewTextHandler(f, &slog.HandlerOptions{Level: level})), f, nil
}
