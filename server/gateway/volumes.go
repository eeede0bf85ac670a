package gateway

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/ebs"
	"github.com/cairn-storage/cairn/blockapi/ec2"
	"github.com/cairn-storage/cairn/blockapi/host"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/nbdauth"
	"github.com/cairn-storage/cairn/blockapi/volumeops"
	"github.com/cairn-storage/cairn/internal/listen"
	"github.com/cairn-storage/cairn/internal/localuser"
	"github.com/cairn-storage/cairn/internal/served"
	"github.com/cairn-storage/cairn/store"
)

// VolumesConfig is what volumes need.
type VolumesConfig struct {
	Addr     string     // of NBD; empty: not served
	Host     string     // that clients dial if Addr stands for all of the machine's
	TLS      *ClientTLS // nil: LocalUsers, and other hosts that reach Addr, may use every volume
	Store    store.Store
	Keys     *kms.Service
	Journals store.Journals
	Peers    store.Peers
	IAM      *iam.Service
	Key      [32]byte       // the cluster's
	Audit    audit.Recorder // nil: connections are not recorded
	Region   string
	// Memory is for the read cache, and again for unflushed writes; NBDMemory is for payloads.
	// Both are in bytes, and 0 selects the default.
	Memory, NBDMemory int64
	Zones             func() []string // of the cluster
	Logger            *slog.Logger
	Requests          *slog.Logger // gets a line for each request of the APIs
	Registerer        prometheus.Registerer
	LocalUsers        localuser.Users
	Tally             *served.Tally // may be nil
	Gate              *served.Gate  // may be nil
	// MaxProvisioned returns the limit on the sizes of all volumes together, in bytes; nil: none.
	MaxProvisioned func(context.Context) (int64, error)
}

// Volumes are the volumes that a process serves, over NBD and to the APIs about them.
type Volumes struct {
	*control.Service
	// Ops are the operations that callers ask for.
	Ops *volumeops.Service
	// APIs are those that [Config.Services] wants.
	APIs map[string]http.Handler
	// Secured issues client certificates; nil if NBD is not served with TLS.
	Secured *ec2.NBD

	host     *host.Host
	name     string       // that clients dial, see VolumesConfig.Host
	listener net.Listener // nil without NBD
	server   *nbd.Server
	end      context.CancelFunc
	running  sync.WaitGroup
	closers  []func()
}

// StartVolumes begins to serve volumes.
func StartVolumes(cfg VolumesConfig) (_ *Volumes, err error) {
	v := &Volumes{APIs: map[string]http.Handler{}, name: cfg.Host}
	if cfg.Addr != "" {
		if v.listener, err = net.Listen("tcp", cfg.Addr); err != nil {
			return nil, fmt.Errorf("listen for NBD (--nbd): %w; %s", err, listen.Advice(err))
		}
	}
	var life context.Context
	life, v.end = context.WithCancel(context.Background())
	if err := v.start(life, &cfg); err != nil {
		return nil, errors.Join(err, v.Close())
	}
	return v, nil
}

func (v *Volumes) start(life context.Context, cfg *VolumesConfig) (err error) {
	v.host, err = host.New(host.Config{
		Store: cfg.Store, Keys: cfg.Keys, Journals: cfg.Journals, Peers: cfg.Peers, Catalog: catalog.New(cfg.Store),
		Address: v.Addr(), CacheBytes: cfg.Memory, DirtyBytes: cfg.Memory, Logger: cfg.Logger, Registerer: cfg.Registerer,
	})
	if err != nil {
		return err
	}
	v.Service = control.New(control.Config{
		Store: cfg.Store, Keys: cfg.Keys, Host: v.host, Quota: cfg.quota, Logger: cfg.Logger, Registerer: cfg.Registerer,
	})
	v.running.Go(func() { v.Run(life) })
	exports := &nbdauth.Exports{Host: v.host.Exports(), Catalog: catalog.New(cfg.Store), Volumes: v.Service, Region: cfg.Region, Audit: cfg.Audit}
	if exports.Authority, err = nbdauth.NewAuthority(cfg.IAM, cfg.Key); err != nil {
		return err
	}
	if err := v.serveAPIs(cfg, exports.Authority); err != nil || v.listener == nil {
		return err
	}
	metrics := nbd.NewMetrics(cfg.Registerer)
	v.closers = append(v.closers, func() { metrics.Unregister(cfg.Registerer) })
	settings := nbd.Config{
		Exports: exports, TLS: cfg.TLS.policy(exports), Limits: nbd.Limits{Memory: cfg.NBDMemory},
		Logger: cfg.Logger, Metrics: metrics, Tally: cfg.Tally, Gate: cfg.Gate,
	}
	if cfg.TLS == nil {
		settings.Admit = cfg.LocalUsers.Admit
	}
	v.server, err = nbd.NewServer(settings)
	if err != nil {
		return err
	}
	v.running.Go(func() {
		if err := v.server.Serve(v.listener); err != nil {
			cfg.Logger.Error("volumes are no longer served over NBD", "err", err)
		}
	})
	return nil
}

// quota returns that of an account, or for the operator that of the cluster. An account that is gone has none.
func (cfg *VolumesConfig) quota(ctx context.Context, owner string) (iam.Quota, error) {
	if owner == control.Operator {
		if cfg.MaxProvisioned == nil {
			return iam.Quota{}, nil
		}
		limit, err := cfg.MaxProvisioned(ctx)
		return iam.Quota{VolumeBytes: max(limit, 1)}, err // 0 would be no limit
	}
	s, err := cfg.IAM.Settings(ctx, owner)
	if store.Is(err, store.KindNotFound) {
		err = nil
	}
	return s.Quota, err
}

func (v *Volumes) serveAPIs(cfg *VolumesConfig, authority *nbdauth.Authority) error {
	if cfg.TLS != nil && v.listener != nil {
		v.Secured = &ec2.NBD{Address: v.Addr(), Authority: authority, Roots: func() []*x509.Certificate { return cfg.TLS.roots(authority) }}
	}
	v.Ops = volumeops.New(v.Service, cfg.Region, cfg.Zones)
	e, err := ec2.New(ec2.Config{
		Volumes: v.Ops, IAM: cfg.IAM, Region: cfg.Region, Zones: cfg.Zones, NBD: v.Secured, Logger: cfg.Requests, Registerer: cfg.Registerer,
	})
	if err != nil {
		return err
	}
	v.closers = append(v.closers, e.Close)
	b, err := ebs.New(ebs.Config{Volumes: v.Ops, IAM: cfg.IAM, Region: cfg.Region, Logger: cfg.Requests, Registerer: cfg.Registerer})
	if err != nil {
		return err
	}
	v.closers = append(v.closers, b.Close)
	v.APIs[ec2.Service], v.APIs[ebs.Service] = e, b
	return nil
}

// Addr returns where clients reach volumes over NBD; empty if they do not.
func (v *Volumes) Addr() string {
	if v.listener == nil {
		return ""
	}
	return dialable(v.listener.Addr().String(), v.name)
}

// handOverTime bounds each step of [Volumes.HandOver]; disks wait meanwhile.
const handOverTime = 5 * time.Second

// HandOver ends the NBD service and gives up the volumes that this process owns. The APIs
// work until Close.
func (v *Volumes) HandOver() {
	v.end()
	v.stopNBD()
	ctx, cancel := context.WithTimeout(context.Background(), handOverTime)
	defer cancel()
	v.host.HandOver(ctx)
}

// stopNBD answers the requests in flight and closes the connections.
func (v *Volumes) stopNBD() {
	if v.server == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), handOverTime)
	defer cancel()
	_ = v.server.Shutdown(ctx) // what takes longer is dropped, and its client sends it again
}

// Close lets running requests finish, flushes the volumes and gives them up.
func (v *Volumes) Close() error {
	v.end()
	v.stopNBD()
	var errs []error
	if v.server == nil && v.listener != nil {
		errs = append(errs, v.listener.Close())
	}
	if v.host != nil {
		errs = append(errs, v.host.Close())
	}
	for _, f := range v.closers {
		f()
	}
	v.running.Wait()
	return errors.Join(errs...)
}
