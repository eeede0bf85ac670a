package host

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/store"
)

// Catalog is what a host needs of [catalog.Catalog].
type Catalog interface {
	Resolve(ctx context.Context, nameOrID string) (catalog.VolumeID, error)
	ResolveSnapshot(ctx context.Context, volume catalog.VolumeID, nameOrID string) (catalog.SnapshotID, error)
	Names(ctx context.Context, owner string) (map[catalog.VolumeID]string, error)
	Families(ctx context.Context, user string, shared bool) ([]store.NS, error)
}

// Config is what a host is made of.
type Config struct {
	Store    store.Store
	Keys     *kms.Service
	Journals store.Journals
	Peers    store.Peers
	Catalog  Catalog
	Logger   *slog.Logger
	// Address is where clients reach this process over NBD; empty: they do not.
	Address string
	// Registerer gets the metrics of the volumes that this process owns; nil: none.
	Registerer prometheus.Registerer
	// CacheBytes bounds what is kept of volumes' pages and rows; 0 means 256 MiB.
	CacheBytes int64
	// DirtyBytes bounds the writes of all volumes that wait to be flushed; 0 means at least 256 MiB.
	DirtyBytes int64
}

// Host serves the volumes that are used in this process. Its methods may be called
// concurrently.
type Host struct {
	cfg   Config
	log   *slog.Logger
	rows  *machine.Client
	peers store.Peers
	self  string

	volumes volume.Config
	open    func(ctx context.Context, id catalog.VolumeID, force bool) (engine, error)

	sessions atomic.Uint64   // given to remotes; see callers
	life     context.Context // of what runs in the background; ends when Close begins
	end      context.CancelFunc
	changed  changedFamilies
	running  sync.WaitGroup
	untidy   chan struct{} // wakes tidy; has room for one

	activities activities
	addresses  addresses
	probes     probes

	stop struct { // may be locked inside place.mu, and mu may not
		sync.Mutex
		begun bool
	}

	mu struct { // place.mu may be locked inside it
		sync.Mutex
		places map[catalog.VolumeID]*place
		untidy map[store.NS]bool // families to look through at once

		abandoned map[catalog.VolumeID]uint64 // see [Journals]
	}
}

// errStopped ends requests of a host that is closed.
var errStopped = &store.Error{Op: "use volume", Kind: store.KindMoved, Err: errors.New("this process is stopping"), Hint: "connect again, to another gateway"}

const (
	// closeTime is what a volume gets for its last flush when it is given up, stopTime
	// when the process ends.
	closeTime = 30 * time.Second
	stopTime  = 5 * time.Second
)

// defaultCache is what volumes may keep in memory to be read, and as much again of
// what was written.
const defaultCache = 256 << 20

// New returns a host. It serves the requests of others from now on.
func New(cfg Config) (*Host, error) {
	if cfg.CacheBytes == 0 {
		cfg.CacheBytes = defaultCache
	}
	h := &Host{cfg: cfg, log: cfg.Logger, rows: machine.NewClient(cfg.Store), peers: cfg.Peers, self: cfg.Peers.Self()}
	h.volumes = volume.Config{
		Store: cfg.Store, Journals: cfg.Journals, Keys: cfg.Keys, Owner: h.self, Logger: cfg.Logger, Cache: volume.NewCache(cfg.CacheBytes).WithDirty(cfg.DirtyBytes),
		BlobClock: clustertime.Now,
	}
	h.open = h.openVolume
	h.life, h.end = context.WithCancel(context.Background())
	h.mu.places = make(map[catalog.VolumeID]*place)
	h.mu.abandoned = make(map[catalog.VolumeID]uint64)
	h.mu.untidy, h.untidy = make(map[store.NS]bool), make(chan struct{}, 1)
	if cfg.Registerer != nil {
		if err := cfg.Registerer.Register(metrics{h}); err != nil {
			return nil, err
		}
	}
	h.peers.Serve(store.KindBlock, h.serve)
	h.running.Go(h.clean)
	h.running.Go(h.tidy)
	h.running.Go(h.watchOwners)
	return h, nil
}

// start runs f unless the host is closed.
func (h *Host) start(f func()) bool {
	h.stop.Lock()
	defer h.stop.Unlock()
	if h.stop.begun {
		return false
	}
	h.running.Go(f)
	return true
}

// use returns what is known of a volume, from now on if need be. It is kept until
// unuse.
func (h *Host) use(id catalog.VolumeID) *place {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := h.mu.places[id]
	if p == nil {
		p = newPlace(h, id)
		h.mu.places[id] = p
	}
	p.users++
	return p
}

func (h *Host) unuse(p *place) {
	h.mu.Lock()
	defer h.mu.Unlock()
	p.users--
}

// known returns what is known of a volume, or nil.
func (h *Host) known(id catalog.VolumeID) *place {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.mu.places[id]
}

func (h *Host) all() []*place {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Collect(maps.Values(h.mu.places))
}

// Close flushes the volumes that this process owns and gives them up. Requests
// that still run fail.
func (h *Host) Close() error {
	h.stop.Lock()
	h.stop.begun = true
	h.stop.Unlock()
	h.end()
	places := h.all()
	err := parallel.All(places, (*place).stop)
	h.running.Wait()
	for _, p := range places {
		p.unowned.close(nil)
	}
	h.volumes.Cache.Close()
	if h.cfg.Registerer != nil {
		h.cfg.Registerer.Unregister(metrics{h})
	}
	return err
}
