package cli

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net"
	"path/filepath"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/api/cloudtrail"
	"github.com/cairn-storage/cairn/account/api/cloudwatch"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/account/table"
	block "github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/fileapi/efs"
	file "github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/node"
	object "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/server/admin"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// services are what a process offers to people and clients on top of its nodes:
// the admin API, volumes, filesystems, and S3 with the other services of AWS.
type services struct {
	dir      string
	guard    *egress.Guard
	key      [32]byte // the cluster's
	iam      *iam.Service
	keys     *kms.Service
	sse      *sse.Keys
	targets  *targets.Registry
	registry *prometheus.Registry
	admin    *admin.Server
	audit    *cloudtrail.Service
	volumes  *gateway.Volumes
	files    *gateway.Files
	monitor  *gateway.Monitor
	identity *gateway.Identity
	gateway  *gateway.Server
}

func newServices(dir string, names store.Names, clusterKey [32]byte, guard *egress.Guard, root ...rootkey.Key) *services {
	s := &services{dir: dir, key: clusterKey, guard: guard, registry: prometheus.NewRegistry()}
	s.iam, s.keys = iam.New(names, clusterKey), kms.New(names, clusterKey, root...)
	s.sse = sse.New(names, clusterKey, root...)
	s.targets = targets.New(names, s.keys, guard)
	return s
}

// machines are what the services bring to the metadata's hosts.
func machines() []store.Machine {
	return []store.Machine{object.New(), block.New(), file.New(), table.Machine{}}
}

// startAdmin needs no quorum: how a cluster is must be told above all when it is
// not well.
func (s *services) startAdmin(cfg admin.Config) (err error) {
	cfg.Dir, cfg.IAM, cfg.Keys, cfg.Gatherer = s.dir, s.iam, s.keys, s.registry
	cfg.Targets, cfg.Probe = s.targets, gateway.Probe
	cfg.BucketKeys = s.sse
	s.admin, err = admin.Start(cfg)
	return err
}

// startAudit needs a store that works, and comes before all that it records.
func (s *services) startAudit(cfg cloudtrail.Config) (err error) {
	cfg.IAM, cfg.Keys, cfg.Registerer = s.iam, s.keys, s.registry
	if s.audit, err = cloudtrail.Start(cfg); err == nil && s.admin != nil {
		s.admin.ServeAudit(s.audit)
	}
	return err
}

// startVolumes needs a store that works.
func (s *services) startVolumes(cfg gateway.VolumesConfig) (err error) {
	cfg.IAM, cfg.Keys, cfg.Registerer = s.iam, s.keys, s.registry
	cfg.Key, cfg.Audit = s.key, s.audit
	if s.volumes, err = gateway.StartVolumes(cfg); err != nil || s.admin == nil {
		return err
	}
	s.admin.ServeVolumes(s.volumes.Service, s.volumes.Addr(), cfg.TLS != nil)
	return s.admin.Announce("")
}

// startFiles needs a store that works.
func (s *services) startFiles(cfg gateway.FilesConfig, from *node.Node) (err error) {
	cfg.IAM, cfg.Keys, cfg.Key, cfg.Registerer = s.iam, s.keys, from.ClusterKey(), s.registry
	cfg.Audit = s.audit
	cfg.Hosts = func() map[string][]string { return hostsOf(from) }
	if cfg.Credentials, err = from.Credentials(); err != nil {
		return err
	}
	if s.files, err = gateway.StartFiles(cfg); err == nil && s.admin != nil {
		s.admin.ServeFiles(s.files)
	}
	return err
}

// startMonitor comes behind startVolumes and startFiles, on which it reports.
func (s *services) startMonitor(cfg gateway.MonitorConfig) (err error) {
	cfg.IAM, cfg.Targets, cfg.Volumes, cfg.Files, cfg.Registerer = s.iam, s.targets, s.volumes, s.files, s.registry
	s.monitor, err = gateway.StartMonitor(cfg)
	return err
}

// startS3 comes behind the other services, whose APIs are at the same address.
func (s *services) startS3(cfg gateway.Config) (err error) {
	cfg.IAM, cfg.Registerer, cfg.Services = s.iam, s.registry, maps.Clone(s.volumes.APIs)
	cfg.Keys = s.sse
	cfg.Services[efs.Service] = s.files.API
	cfg.Services[cloudwatch.Service], cfg.Monitor = s.monitor.API, s.monitor
	cfg.Targets = s.targets
	cfg.Audit, cfg.Ready, cfg.Services[cloudtrail.Name] = s.audit, s.audit.DeliverBy, s.audit.Handler()
	if s.identity, err = gateway.StartIdentity(&cfg, s.keys, s.guard); err != nil {
		return err
	}
	maps.Copy(cfg.Services, s.identity.APIs)
	if s.gateway, err = gateway.Start(cfg); err != nil || s.admin == nil {
		return err
	}
	s.admin.ServeLifecycle(s.gateway.Lifecycle())
	s.admin.ServeAnalyzer(gateway.NewAnalyzer(cfg.Region, s.iam, s.keys, s.gateway, s.volumes, s.files))
	return s.admin.Announce(s.gateway.URL())
}

// rootKeys returns the root user's keys in DIR/credentials; fresh tells that they were
// made now.
func (s *services) rootKeys(ctx context.Context) (c gateway.Credentials, fresh bool, err error) {
	return gateway.RootKeys(ctx, s.iam, filepath.Join(s.dir, "credentials"))
}

// Close hands the volumes over, drains S3 and filesystems, and stops all.
func (s *services) Close() error {
	var errs []error
	if s.volumes != nil {
		s.volumes.HandOver() // first, as draining S3 can take long
	}
	if s.audit != nil {
		s.audit.StopWork() // it uses S3, and records until all others have stopped
		defer s.audit.Close()
	}
	if s.gateway != nil {
		errs = append(errs, s.gateway.Close())
	}
	if s.identity != nil {
		s.identity.Close()
	}
	if s.files != nil {
		errs = append(errs, s.files.Close())
	}
	if s.volumes != nil {
		errs = append(errs, s.volumes.Close())
	}
	if s.monitor != nil {
		s.monitor.Close()
	}
	if s.admin != nil {
		errs = append(errs, s.admin.Close())
	}
	return errors.Join(errs...)
}

// zonesOf returns the names of the cluster's zones, as a node knows them.
func zonesOf(n *node.Node) (zones []string) {
	for _, row := range n.Root().View().Nodes() {
		zones = append(zones, row.Zone)
	}
	slices.Sort(zones)
	return slices.Compact(zones)
}

// hostsOf returns the names or addresses of the cluster's nodes by their zones, as a node
// knows them.
func hostsOf(n *node.Node) map[string][]string {
	hosts := map[string][]string{}
	for _, row := range n.Root().View().Nodes() {
		if host, _, err := net.SplitHostPort(row.Addr); err == nil {
			hosts[row.Zone] = append(hosts[row.Zone], host)
		}
	}
	return hosts
}

// requestLog leaves out the line of each request unless everything is wanted.
func requestLog(log *slog.Logger, level string) *slog.Logger {
	if level == "debug" {
		return log
	}
	return slog.New(atLeast{log.Handler(), slog.LevelWarn})
}

// atLeast is a handler that drops what is below a level.
type atLeast struct {
	slog.Handler
	level slog.Level
}

func (h atLeast) Enabled(ctx context.Context, l slog.Level) bool {
	return l >= h.level && h.Handler.Enabled(ctx, l)
}

// logLevel reads the name of a level.
func logLevel(name string) (l slog.Level, err error) {
	if err := l.UnmarshalText([]byte(name)); err != nil {
		return l, usagef("log level %q is not debug, info, warn or error", name)
	}
	return l, nil
}
