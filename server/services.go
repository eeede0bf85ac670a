package server

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"syscall"

	"github.com/cairn-storage/cairn/account/api/cloudtrail"
	"github.com/cairn-storage/cairn/account/api/cloudwatch"
	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/monitor"
	"github.com/cairn-storage/cairn/fileapi/efs"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/objectapi/s3api"
	"github.com/cairn-storage/cairn/server/admin"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/server/sources"
)

func (s *Server) startAdmin() (err error) {
	set := &s.cfg.Settings
	s.inspector = s.startInspector()
	s.cfg.RequestLogger = s.inspector.Traced(s.cfg.RequestLogger)
	if set.Admin == "" {
		return nil
	}
	tlsConfig, err := s.adminTLS()
	if err != nil {
		return err
	}
	s.console, err = s.newConsole()
	if err != nil {
		return err
	}
	s.admin, err = admin.Start(admin.Config{
		TLS: tlsConfig, Proxies: s.proxies, LocalUsers: s.localUsers, Region: set.Region,
		Addr: set.Admin, Dir: set.Dir, Day: set.LifecycleDay, Nodes: s.cfg.Nodes, Cell: s.cfg.Dev,
		IAM: s.iam, Keys: s.kms, BucketKeys: s.bucketKeys, RootKeys: s.cfg.RootKeys, Targets: s.targets, Probe: gateway.Probe,
		Gatherer: s.metrics, Logger: s.cfg.Logger, Inspector: s.inspector, Console: s.console, Identity: s.clusterIdentity,
	})
	return err
}

// rebuildAdmin gives the admin API handlers for the services that have started so far.
func (s *Server) rebuildAdmin() error {
	if s.admin == nil {
		return nil
	}
	running := admin.Services{Audit: s.audit, Files: s.files}
	if s.volumes != nil {
		running.Volumes = s.volumes.Service
		running.VolumeOps = s.volumes.Ops
		running.NBD = s.volumes.Addr()
		running.SecuredNBD = s.volumes.Secured
	}
	if s.monitor != nil {
		running.Metrics = s.monitor.Metrics()
	}
	if s.s3 != nil {
		running.S3 = s.s3
		running.Lifecycle = s.s3.Lifecycle()
		running.Entities = s.identity.Entities
		running.Analyzer = gateway.NewAnalyzer(s.cfg.Settings.Region, s.iam, s.kms, s.s3, s.volumes, s.files)
	}
	if s.offsite != nil {
		running.Offsite = s.offsite
		running.Restores = s.singleRestores()
	}
	return s.admin.Rebuild(running)
}

func (s *Server) startAudit(ctx context.Context) (err error) {
	s.audit, err = cloudtrail.Start(cloudtrail.Config{
		Store: s.cfg.Engine.Store(), Region: s.cfg.Settings.Region, IAM: s.iam, Keys: s.kms,
		Logger: s.cfg.Logger, Requests: s.cfg.RequestLogger, Registerer: s.metrics,
	})
	if err != nil {
		return err
	}
	if s.admin != nil {
		s.console.UseAudit(s.audit)
	}
	if s.cfg.Dev == nil { // no other process can reach the nodes of a dev cluster
		s.node.AuditTo(ctx, s.auditRejection)
	}
	return nil
}

// auditRejection records a failed attempt to take the name, identity or disk of a node.
func (s *Server) auditRejection(ctx context.Context, r node.Rejection) {
	c := &audit.Call{
		Service: audit.Admin, Name: r.Action, Caller: &audit.Caller{Type: "Node", UserName: r.Node}, Remote: r.Addr,
		Input: map[string]any{"node": r.Node, "address": r.Addr, "path": r.Path},
	}
	c.Fail(r.Err)
	s.audit.Record(ctx, c)
}

func (s *Server) startVolumes() error {
	set, engine := &s.cfg.Settings, s.cfg.Engine
	budgets := set.Budgets()
	cfg := gateway.VolumesConfig{
		Memory: budgets.Volumes, NBDMemory: budgets.NBD,
		Host: s.advertisedHost(), Region: set.Region, Zones: s.zones, LocalUsers: s.localUsers,
		Store: engine.Store(), Journals: engine.Journals(), Peers: engine.Peers(),
		IAM: s.iam, Keys: s.kms, Key: s.node.SigningKey(), Audit: s.audit, Tally: s.checks.tally, Gate: &s.checks.gate,
		Logger: s.cfg.Logger, Requests: s.cfg.RequestLogger, Registerer: s.metrics,
	}
	if set.MaxProvisionedPercent > 0 {
		cfg.MaxProvisioned = s.maxProvisioned
	}
	if set.NBDTLS != (config.ClientTLS{}) {
		cert, err := s.loadCertificate("nbd", set.NBDTLS.Cert, set.NBDTLS.Key)
		if err != nil {
			return err
		}
		cfg.TLS, err = gateway.LoadClientTLS(cert, set.NBDTLS.Clients)
		if err != nil {
			return err
		}
	}
	return listenWithFallback(set.NBD, s.cfg.NBDFallback, func(addr string) (err error) {
		cfg.Addr = addr
		s.volumes, err = gateway.StartVolumes(cfg)
		return err
	})
}

func (s *Server) startFiles() error {
	creds, err := s.node.Credentials()
	if err != nil {
		return err
	}
	set, engine := &s.cfg.Settings, s.cfg.Engine
	cfg := gateway.FilesConfig{
		Host: s.advertisedHost(), Zone: set.Zone, Region: set.Region, Day: set.LifecycleDay, Hosts: s.hostsByZone,
		Store: engine.Store(), Peers: engine.Peers(), Credentials: creds, Proxies: s.proxies,
		NFS: gateway.NFSConfig{Addr: set.NFS, Fallback: s.cfg.NFSFallback, Proxies: set.NFSProxies, Advertise: set.NFSAdvertise, LocalUsers: s.localUsers},
		IAM: s.iam, Keys: s.kms, Key: s.node.SigningKey(), Audit: s.audit, Tally: s.checks.tally, Gate: &s.checks.gate,
		Logger: s.cfg.Logger, Requests: s.cfg.RequestLogger, Registerer: s.metrics,
	}
	return listenWithFallback(set.Files, s.cfg.FilesFallback, func(addr string) (err error) {
		cfg.Addr = addr
		s.files, err = gateway.StartFiles(cfg)
		return err
	})
}

func (s *Server) startMonitor() (err error) {
	s.monitor, err = gateway.StartMonitor(gateway.MonitorConfig{
		Store: s.cfg.Engine.Store(), Region: s.cfg.Settings.Region,
		IAM: s.iam, Targets: s.targets, Volumes: s.volumes, Files: s.files,
		Sources: []monitor.Source{sources.Load(s.iam, s.inspector.OwnLoad)},
		Surveys: []monitor.Survey{sources.Space(s.cfg.Names, s.iam, s.measureSpace)},
		Logger:  s.cfg.Logger, Requests: s.cfg.RequestLogger, Registerer: s.metrics,
	})
	return err
}

// measureSpace returns the raw bytes that are used, and those that the standard class can still take.
func (s *Server) measureSpace(ctx context.Context) (used, writable float64, err error) {
	space, err := s.clusterSpace(ctx)
	return float64(space.Used), float64(space.Usable) * space.Overhead, err
}

// maxProvisioned returns the setting max_provisioned_percent in bytes.
func (s *Server) maxProvisioned(ctx context.Context) (int64, error) {
	space, err := s.clusterSpace(ctx)
	limit := float64(space.UsableTotal) * float64(s.cfg.Settings.MaxProvisionedPercent) / 100
	return int64(min(limit, 1<<62)), err
}

func (s *Server) clusterSpace(ctx context.Context) (health.Space, error) {
	nodes := s.cfg.Nodes()
	if len(nodes) == 0 {
		return health.Space{}, ErrNoNode
	}
	return health.Compute(health.Collect(ctx, nodes[0].Fabric(), nodes[0].Root())).Space, nil
}

func (s *Server) startS3() error {
	set := &s.cfg.Settings
	if set.S3 == "" {
		return nil
	}
	cert, err := s.loadCertificate("s3", set.S3TLS.Cert, set.S3TLS.Key)
	if err != nil {
		return err
	}
	budgets := set.Budgets()
	cfg := gateway.Config{
		Limits: s3api.Limits{Requests: budgets.S3Requests, UploadMemory: budgets.Transfers, DownloadMemory: budgets.Transfers, SelectMemory: budgets.Selects},
		Addr:   set.S3, Cert: cert, Region: set.Region, AnyRegion: set.AnyRegion(), Domains: set.Domains,
		RejectV2: set.RejectSignatureV2, Proxies: s.proxies, Health: &s.checks, Tally: s.checks.tally, TempDir: set.Dir,
		Plain: set.Encryption.Plain(), Classic: set.NewBuckets == "classic", Day: set.LifecycleDay, RestoreTime: set.RestoreTime,
		Store: s.cfg.Engine.Store(), IAM: s.iam, Keys: s.bucketKeys, Targets: s.targets, Monitor: s.monitor,
		Audit: s.audit, Ready: s.audit.DeliverBy, Services: maps.Clone(s.volumes.APIs),
		Logger: s.cfg.RequestLogger, Registerer: s.metrics,
	}
	cfg.Services[efs.Service] = s.files.API
	cfg.Services[cloudwatch.Service] = s.monitor.API
	cfg.Services[cloudtrail.Name] = s.audit.Handler()
	s.identity, err = gateway.StartIdentity(&cfg, s.kms, s.guard)
	if err != nil {
		return err
	}
	maps.Copy(cfg.Services, s.identity.APIs)
	cfg.Browsers = s.signpost()
	s.s3, err = gateway.Start(cfg)
	if err != nil || s.admin == nil {
		return err
	}
	s.connectConsole()
	return nil
}

// loadCertificate loads a certificate and registers it for [Server.ReloadCertificates]. It
// returns nil if no file is named.
func (s *Server) loadCertificate(listener, certFile, keyFile string) (*gateway.Certificate, error) {
	if certFile == "" {
		return nil, nil
	}
	cert, err := gateway.LoadCertificate(certFile, keyFile)
	if err != nil {
		return nil, err
	}
	s.certs[listener] = cert
	return cert, nil
}

// listenWithFallback calls start with addr, and again with fallback if addr is in use.
func listenWithFallback(addr, fallback string, start func(addr string) error) error {
	err := start(addr)
	if fallback != "" && errors.Is(err, syscall.EADDRINUSE) {
		return start(fallback)
	}
	return err
}

// advertisedHost is the host that clients dial when a listener is bound to all
// interfaces. It is empty in a dev cluster, which advertises no address.
func (s *Server) advertisedHost() string {
	host, _, _ := net.SplitHostPort(s.cfg.Settings.Advertise)
	return host
}

// zones returns the sorted names of the cluster's zones.
func (s *Server) zones() (zones []string) {
	if s.cfg.Zones != nil {
		return slices.Clone(s.cfg.Zones)
	}
	for _, n := range s.node.Root().View().Nodes() {
		zones = append(zones, n.Zone)
	}
	slices.Sort(zones)
	return slices.Compact(zones)
}

// hostsByZone returns the advertised host of every node in the cluster map.
func (s *Server) hostsByZone() map[string][]string {
	hosts := map[string][]string{}
	for _, n := range s.node.Root().View().Nodes() {
		if host, _, err := net.SplitHostPort(n.Addr); err == nil {
			hosts[n.Zone] = append(hosts[n.Zone], host)
		}
	}
	return hosts
}
