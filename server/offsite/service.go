package offsite

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/restore"
	"github.com/cairn-storage/cairn/node/offsite/target"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Config is what the service needs of its process.
type Config struct {
	Settings config.Offsite
	Region   string
	// Nodes returns the running nodes of the process.
	Nodes    func() []*node.Node
	Store    store.Store
	Machines []store.Machine
	Volumes  *control.Service
	// RootKeys returns the names of the external root keys that wrap stored keys.
	RootKeys func() []string
	Now      func() time.Time
	Logger   *slog.Logger
}

// Service is the off-site backup in one process. Its methods may be called concurrently.
type Service struct {
	cfg   Config
	jobs  *schedule.Scheduler // nil without a target
	local *semaphore.Weighted // held by the run of this process
	link  *target.Link        // of its checks and sweeps
}

// Start starts the jobs, if the settings have a target. Close the service.
func Start(cfg Config) *Service {
	s := &Service{cfg: cfg, local: semaphore.NewWeighted(1), link: target.NewLink(cfg.Settings.BytesPerSecond())}
	if cfg.Settings.Target != "" {
		s.jobs = schedule.Start(cfg.Store, cfg.Now, cfg.Logger)
		s.jobs.Add(s.backupJob(), s.verifyJob())
	}
	return s
}

// Close cancels the jobs and waits for them.
func (s *Service) Close() {
	if s.jobs != nil {
		s.jobs.Close()
	}
}

// site is a running node with the cluster's folder at the target.
type site struct {
	node     *node.Node
	location target.Location
	folder   string
	keys     record.Keys
}

func (s *Service) site() (site, error) {
	const op = "use the off-site backup"
	nodes := s.cfg.Nodes()
	switch {
	case s.cfg.Settings.Target == "":
		return site{}, &store.Error{
			Op: op, Kind: store.KindInvalid, Err: errors.New("this node has no target"),
			Hint: "set offsite.target and restart it; see docs/operate/disaster-recovery.md",
		}
	case len(nodes) == 0:
		return site{}, store.Errorf(store.KindUnavailable, op, "no node of this process is running")
	}
	n := nodes[0]
	location := target.Location{URL: strings.TrimSuffix(s.cfg.Settings.Target, "/"), Endpoint: strings.TrimSuffix(s.cfg.Settings.Endpoint, "/")}
	keys, err := node.OffsiteKeys(n)
	return site{n, location, archive.FolderOf(n.Root().View().Cluster(), keys), keys}, err
}

func (at site) cluster() *pb.ClusterRow { return at.node.Root().View().Cluster() }

func (at site) open(ctx context.Context) (archive.Archive, error) {
	to, err := target.Open(ctx, at.location)
	if err != nil {
		return archive.Archive{}, err
	}
	return archive.New(to, at.folder, at.keys)
}

// adopt empties a record that is about another target or folder.
func (at site) adopt(r *record.Record) {
	place := at.location.Endpoint + " " + at.location.URL + " " + at.folder
	if r.Place != place {
		*r = record.Record{Place: place, Lease: r.Lease, Unaccepted: r.Unaccepted}
		r.Target = at.location.URL
	}
}

// state returns the node's copy of the record.
func (at site) state() (*record.Record, error) {
	r, err := record.Of(at.node.Root().View())
	at.adopt(r)
	return r, err
}

func (at site) update(ctx context.Context, change func(*record.Record) error) (*record.Record, error) {
	return record.Update(ctx, at.node.Root(), func(r *record.Record) error {
		at.adopt(r)
		return change(r)
	})
}

// Points lists the points at the target.
func (s *Service) Points(ctx context.Context) ([]client.OffsitePoint, error) {
	at, err := s.site()
	if err != nil {
		return nil, err
	}
	a, err := at.open(ctx)
	if err != nil {
		return nil, err
	}
	return a.DescribeAll(ctx)
}

// Find returns a point.
func (s *Service) Find(ctx context.Context, which client.OffsiteSelection) (*archive.Point, error) {
	at, err := s.site()
	if err != nil {
		return nil, err
	}
	order := restore.Order{Kit: s.kit(ctx, at), OffsiteSelection: which}
	return order.Find(ctx)
}

// Kit returns the recovery kit, and records that somebody has it.
func (s *Service) Kit(ctx context.Context) (client.OffsiteKit, error) {
	at, err := s.site()
	if err != nil {
		return client.OffsiteKit{}, err
	}
	_, err = at.update(ctx, func(r *record.Record) error {
		r.KitShown = true
		return nil
	})
	return s.kit(ctx, at), err
}

// UnsavedKit returns the recovery kit if there is a target and nobody has asked for it, or else nil.
func (s *Service) UnsavedKit(ctx context.Context) *client.OffsiteKit {
	at, err := s.site()
	if err != nil {
		return nil
	}
	if state, err := at.state(); err != nil || state.KitShown {
		return nil
	}
	return new(s.kit(ctx, at))
}

func (s *Service) kit(ctx context.Context, at site) client.OffsiteKit {
	var backupKeys []string
	for _, key := range at.keys.Backup {
		backupKeys = append(backupKeys, hex.EncodeToString(key[:]))
	}
	return client.OffsiteKit{
		TargetRegion: target.RegionOf(ctx, at.location), BackupKeys: backupKeys,
		Target: at.location.URL, Endpoint: at.location.Endpoint, Region: s.cfg.Region, RootKeys: s.cfg.RootKeys(),
		Key: fmt.Sprintf("%x", at.node.ClusterKey()), Cluster: hex.EncodeToString(at.cluster().ClusterId),
		Restore: "cairn offsite restore cluster --kit THIS_FILE --config /etc/cairn/node.yaml",
	}
}
