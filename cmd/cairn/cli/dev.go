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
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/cairn-storage/cairn/account/api/cloudtrail"
	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/server/admin"
	"github.com/cairn-storage/cairn/server/gateway"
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
	guard       *egress.Guard // made of that
}

// devRegion is the region that a dev cell's clients sign for.
const devRegion = "us-east-1"

func newDevCommand(g *global) *cobra.Command {
	o := devOptions{}
	c := &cobra.Command{
		Use:   "dev [flags] [-- COMMAND [ARG…]]",
		Short: "Run a whole cluster in this process",
		Long: `Run a whole cluster in this process: by default six nodes, two in each of three
zones, with S3 at 127.0.0.1:9000 and the admin API at 127.0.0.1:9001. What is
stored stays in the directory; the next start finds it.

With a COMMAND the cluster starts quietly, the command runs with AWS_ENDPOINT_URL,
AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_REGION and CAIRN_ADMIN set, and
cairn ends with its status.`,
		Example: `  cairn dev
  cairn dev --dir /tmp/c --s3 127.0.0.1:0 --admin 127.0.0.1:0 -- sh -c 'aws s3 mb s3://b && aws s3 ls'`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) > 0 && c.ArgsLenAtDash() != 0 {
				return fmt.Errorf("unknown argument %q: a command goes behind --", args[0])
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			o.command = args
			return runDev(c.Context(), g, o)
		},
	}
	f := c.Flags()
	f.StringVar(&o.dir, "dir", "./cairn-data", "where everything is kept")
	f.IntVar(&o.layout.Zones, "zones", 3, "zones, fixed at the first start")
	f.IntVar(&o.layout.Nodes, "nodes", 2, "nodes in each zone, fixed at the first start")
	f.BoolVar(&o.layout.Archive, "archive", false, "give each node a disk for GLACIER and DEEP_ARCHIVE, fixed at the first start")
	f.StringVar(&o.layout.OneZone, "one-zone", "", "the zone that keeps ONEZONE_IA, fixed at the first start")
	f.StringVar(&o.s3, "s3", "127.0.0.1:9000", "address of S3; port 0 means any")
	f.StringVar(&o.admin, "admin", "127.0.0.1:9001", "address of the admin API; port 0 means any")
	f.StringVar(&o.nbd, "nbd", "", "address of volumes (default 127.0.0.1:10809, or any port if that is taken)")
	f.BoolVar(&o.nbdTLS, "nbd-tls", false, "serve volumes only to clients with a certificate of 'cairn volume certificate'")
	f.StringVar(&o.files, "files", "", "address of shared filesystems (default 127.0.0.1:9002, or any port if that is taken)")
	f.StringSliceVar(&o.egressAllow, "egress-allow", nil, "addresses and prefixes, besides public ones, that targets may have")
	f.StringVar(&o.logLevel, "log-level", "info", "what goes to DIR/cairn.log: debug, info, warn or error")
	f.StringVar(&o.encryption.Default, "encryption-default", "sse-s3", "how objects are encrypted unasked: sse-s3 or none")
	f.DurationVar(&o.restoreTime, "restore-time", 0, "how long a Standard restore from GLACIER takes; others in proportion (default 3h)")
	f.DurationVar(&o.downOut, "down-out", 0, "how long a node may be silent before its shards are rebuilt elsewhere (default 10m)")
	return c
}

func runDev(ctx context.Context, g *global, o devOptions) (err error) {
	if err := o.layout.Validate(); err != nil {
		return err
	}
	if o.guard, err = egress.New(o.egressAllow); err != nil {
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
		Dir: o.dir, Layout: o.layout, Machines: machines(), Logger: log, DownOut: o.downOut,
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cell.Close()) }()
	if err := cell.WaitReady(ctx); err != nil {
		return err
	}
	s, run, err := startDevServices(ctx, cell, o, log)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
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

func startDevServices(ctx context.Context, cell *local.Cell, o devOptions, log *slog.Logger) (*services, *devRun, error) {
	nodes := cell.Live()
	if len(nodes) == 0 {
		return nil, nil, fmt.Errorf("no node runs; the reasons are in %s", filepath.Join(o.dir, devLogFile))
	}
	st := cell.Store()
	s := newServices(o.dir, st, nodes[0].ClusterKey(), o.guard)
	err := s.startAdmin(admin.Config{Addr: o.admin, Nodes: cell.Live, Cell: cell, Logger: log})
	if err == nil {
		err = s.startAudit(cloudtrail.Config{Store: st, Region: devRegion, Logger: log, Requests: requestLog(log, o.logLevel)})
	}
	if err == nil {
		err = s.startDevVolumes(cell, o, log)
	}
	if err == nil {
		err = s.startDevFiles(cell, nodes[0], o, log)
	}
	if err == nil {
		err = s.startMonitor(gateway.MonitorConfig{Store: st, Region: devRegion, Logger: log, Requests: requestLog(log, o.logLevel)})
	}
	if err == nil {
		err = s.startS3(gateway.Config{Addr: o.s3, Plain: o.encryption.Plain(), RestoreTime: o.restoreTime, Store: st, Region: devRegion, Logger: requestLog(log, o.logLevel)})
	}
	if err != nil {
		return nil, nil, errors.Join(err, s.Close())
	}
	keys, fresh, err := s.rootKeys(ctx)
	if err != nil {
		return nil, nil, errors.Join(err, s.Close())
	}
	run := &devRun{
		Dir: o.dir, Layout: o.layout, Region: devRegion, S3: s.gateway.URL(), NBD: s.volumes.Addr(), Files: s.files.Addr(), Admin: s.admin.URL(), keys: keys,
	}
	if fresh {
		run.AccessKey, run.Secret = keys.AccessKey, keys.Secret
	}
	return s, run, nil
}

func (s *services) startDevVolumes(cell *local.Cell, o devOptions, log *slog.Logger) error {
	cfg := gateway.VolumesConfig{
		Store: cell.Store(), Journals: cell.Journals(), Peers: cell.Peers(), Region: devRegion,
		Zones: func() []string { return devZones(o.layout) }, Logger: log, Requests: requestLog(log, o.logLevel),
	}
	if o.nbdTLS {
		cfg.TLS = &gateway.ClientTLS{}
	}
	return listenDev(o.nbd, "127.0.0.1:10809", func(addr string) error {
		cfg.Addr = addr
		return s.startVolumes(cfg)
	})
}

func (s *services) startDevFiles(cell *local.Cell, n *node.Node, o devOptions, log *slog.Logger) error {
	cfg := gateway.FilesConfig{
		Store: cell.Store(), Peers: cell.Peers(), Region: devRegion, Logger: log, Requests: requestLog(log, o.logLevel),
	}
	return listenDev(o.files, "127.0.0.1:9002", func(addr string) error {
		cfg.Addr = addr
		return s.startFiles(cfg, n)
	})
}

// listenDev starts a service where it is asked for. Else that is at the usual port unless
// another program has it: a second cell must be able to run beside the first.
func listenDev(asked, usual string, start func(addr string) error) error {
	err := start(cmp.Or(asked, usual))
	if asked == "" && errors.Is(err, syscall.EADDRINUSE) {
		err = start("127.0.0.1:0")
	}
	return err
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
