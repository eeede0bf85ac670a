package control

import (
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/host"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/store"
)

// Operator is who administers the cluster: everything is his.
const Operator = ""

// Host is what runs the volumes, of all processes. A call reaches the volume's
// owner wherever that is.
type Host interface {
	// Snapshot takes a snapshot of a volume's present state; x is filled in.
	Snapshot(ctx context.Context, id catalog.VolumeID, x *machine.CreateSnapshot) (machine.SnapshotID, error)
	// Clone makes a volume of another's present state; x is filled in.
	Clone(ctx context.Context, id catalog.VolumeID, x *machine.CreateVolume) (machine.Branch, error)
	// Revert reverts a volume that has no clients, and returns the snapshot of its previous state.
	Revert(ctx context.Context, id catalog.VolumeID, x machine.Revert, enough func([]host.Presence) error) (machine.SnapshotID, error)
	// Reload makes a change of a volume's rows hold, and brings a modification that
	// was begun to its end. It may be repeated.
	Reload(ctx context.Context, id catalog.VolumeID) error
	// Release flushes a volume, closes its connections and gives it up.
	Release(ctx context.Context, id catalog.VolumeID) error
	// Presences returns the processes that run, and who uses a volume through them.
	Presences(ctx context.Context, id catalog.VolumeID) ([]host.Presence, error)
	// Blank reports whether a volume holds no data, reading as a host of its reservations.
	Blank(ctx context.Context, id catalog.VolumeID, host string) (bool, error)
	// Disconnect cuts the connections of a volume's clients.
	Disconnect(ctx context.Context, id catalog.VolumeID) error
	// Tidy says that something was deleted in a family.
	Tidy(family store.NS)
}

// Config is what a service needs.
type Config struct {
	Store  store.Store
	Keys   *kms.Service
	Host   Host
	Logger *slog.Logger
	// Quota returns that of an account, by its canonical id, or for [Operator] that of the
	// cluster; nil: none has one.
	Quota func(ctx context.Context, owner string) (iam.Quota, error)
	// Registerer has the service's metrics while that runs; nil: none.
	Registerer prometheus.Registerer
}

// Service carries out operations. Its methods may be called concurrently.
type Service struct {
	store    store.Store
	keys     *kms.Service
	families *machine.Client
	catalog  *catalog.Catalog
	host     Host
	quota    func(ctx context.Context, owner string) (iam.Quota, error)
	copies   copies
	log      *slog.Logger
	now      func() time.Time

	registerer  prometheus.Registerer
	copiedBytes prometheus.Counter
}

// New returns a service. It starts nothing; see [Service.Run].
func New(cfg Config) *Service {
	return &Service{
		store: cfg.Store, keys: cfg.Keys, families: machine.NewClient(cfg.Store), catalog: catalog.New(cfg.Store),
		host: cfg.Host, quota: cfg.Quota, log: cfg.Logger, now: clustertime.Now,
		copies:     copies{wake: make(chan struct{}, 1)},
		registerer: cfg.Registerer,
		copiedBytes: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "cairn_snapshot_copied_bytes_total", Help: "Bytes copied to encrypt snapshots and volumes, to archive and to restore.",
		}),
	}
}
