package gateway

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/compaction"
	"github.com/cairn-storage/cairn/fileapi/efs"
	"github.com/cairn-storage/cairn/fileapi/fileops"
	"github.com/cairn-storage/cairn/fileapi/lifecycle"
	"github.com/cairn-storage/cairn/fileapi/replica"
	"github.com/cairn-storage/cairn/fileapi/share"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/internal/served"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/server/remote"
	"github.com/cairn-storage/cairn/store"
)

// FilesConfig is what shared filesystems need.
type FilesConfig struct {
	Addr        string // of mounts; empty: not served
	Host        string // that clients dial if Addr stands for all of the machine's
	Zone        string // of this process; empty: it has the nodes of all
	NFS         NFSConfig
	Credentials *pki.Credentials
	Proxies     forwarded.Proxies
	Key         [32]byte // the cluster's
	Store       store.Relay
	Peers       store.Peers
	IAM         *iam.Service
	Keys        *kms.Service
	Audit       audit.Recorder // nil: mounts are not recorded
	Region      string
	Day         time.Duration              // of lifecycle rules; 0: 24 hours
	Hosts       func() map[string][]string // of the nodes, by their zones
	Logger      *slog.Logger
	Requests    *slog.Logger // gets a line for each request of the API
	Registerer  prometheus.Registerer
	Tally       *served.Tally // may be nil
	Gate        *served.Gate  // may be nil
}

// Files are the filesystems, and the address at which this process serves mounts.
type Files struct {
	*catalog.Catalog
	// Ops are the operations that callers ask for.
	Ops *fileops.Service
	// API is that of Amazon EFS, which [Config.Services] wants.
	API *efs.Handler
	// Shares manages the directories that have an access point and a quota.
	Shares *share.Service
	NFS    NFS

	names   store.Names
	server  *remote.Server // nil: mounts are not served
	addr    string
	creds   *pki.Credentials
	region  string
	targets targetFinder
	end     context.CancelFunc
	running sync.WaitGroup
}

// StartFiles begins to serve mounts.
func StartFiles(cfg FilesConfig) (*Files, error) {
	f := &Files{Catalog: catalog.New(cfg.Store, cfg.Logger), names: cfg.Store, creds: cfg.Credentials, region: cfg.Region, targets: targetFinder{peers: cfg.Peers}}
	f.Day, f.Accounts = cmp.Or(cfg.Day, catalog.Day), cfg.IAM
	f.Ops = fileops.New(f.Catalog, cfg.Keys, cfg.Region)
	f.Shares = &share.Service{Files: f.Catalog, Store: cfg.Store, Keys: cfg.Keys, Logger: cfg.Logger}
	var err error
	f.API, err = efs.New(efs.Config{
		Files: f.Catalog, IAM: cfg.IAM, Keys: cfg.Keys, Region: cfg.Region, Hosts: cfg.Hosts, Logger: cfg.Requests, Registerer: cfg.Registerer,
		NFS: cfg.NFS.Advertise,
	})
	if err != nil {
		return nil, err
	}
	if cfg.Addr != "" {
		f.server, err = remote.Start(remote.Config{
			Addr: cfg.Addr, TLS: cfg.Credentials.TLS(), Proxies: cfg.Proxies, Store: cfg.Store, Users: cfg.IAM, Keys: cfg.Keys, Region: cfg.Region,
			Key: cfg.Key, Audit: cfg.Audit, Standbys: f.targets.standbys, Clock: clustertime.Now, Logger: cfg.Logger, Registerer: cfg.Registerer,
			Tally: cfg.Tally,
		})
		if err != nil {
			f.API.Close()
			return nil, err
		}
		f.addr = dialable(f.server.Addr(), cfg.Host)
	}
	f.targets.serve(target{f.addr, cfg.Zone})
	var life context.Context
	life, f.end = context.WithCancel(context.Background())
	if err := f.NFS.start(&cfg); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	f.running.Go(func() { f.Run(life) })
	f.running.Go(func() { f.RunBackups(life) })
	f.running.Go(func() { replica.New(f.Catalog, cfg.Store, cfg.Keys).Run(life) })
	f.running.Go(func() { lifecycle.New(f.Catalog, cfg.Store, cfg.Keys).Run(life) })
	f.running.Go(func() { compaction.New(f.Catalog, cfg.Store, cfg.Keys).Run(life) })
	return f, nil
}

// dialable returns a listener's address with a host that clients can dial, if it stands for
// all of the machine's.
func dialable(addr, host string) string {
	if at, err := netip.ParseAddrPort(addr); err == nil && at.Addr().IsUnspecified() && host != "" {
		return net.JoinHostPort(host, strconv.Itoa(int(at.Port())))
	}
	return addr
}

// Addr returns where mounts reach this process; empty if they do not.
func (f *Files) Addr() string { return f.addr }

// Fingerprint returns that of the cluster's CA, in hex, by which mounts know its nodes.
func (f *Files) Fingerprint() string {
	print, _ := f.creds.Fingerprint() // the credentials have parsed it
	return hex.EncodeToString(print)
}

// Region returns what mounts sign for.
func (f *Files) Region() string { return f.region }

// Close lets running calls of mounts end; they go on at other nodes.
func (f *Files) Close() error {
	f.end()
	f.running.Wait()
	f.API.Close()
	err := f.NFS.close()
	if f.server == nil {
		return err
	}
	return errors.Join(err, f.server.Close())
}
