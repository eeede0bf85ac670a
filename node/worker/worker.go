package worker

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/killpoint"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/blob"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/progress"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/space"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Config is what the worker works with.
type Config struct {
	Fabric   fabric.Fabric
	Root     *root.Client
	Meta     *meta.Server
	Rows     *meta.Client
	Data     *data.Client
	Local    *data.Server
	Blobs    *blob.Client
	Space    *space.Meter // nil: dead blobs always wait until they are due
	Sessions *raftgroup.Sessions
	Clock    func() time.Time
	Logger   *slog.Logger
	Retries  store.Retries // may be nil

	Repackers map[store.Kind]store.Repacker

	// HoldScans returns why the disks may have blobs that the metadata does not know of. HoldAll
	// reports whether nothing at all may be collected. Both may be nil.
	HoldScans func() error
	HoldAll   func() bool

	Killpoint killpoint.Hook // nil but in tests
}

// How often each kind of work is looked for.
const (
	leaderInterval = time.Second
	diskInterval   = 10 * time.Minute
	diskRetry      = 10 * time.Second // after a pass that failed; it doubles up to diskInterval
)

// Worker runs the background work of one node. It owns three goroutines, and
// one for each call to another node that may last.
type Worker struct {
	cfg    Config
	cancel context.CancelFunc
	done   sync.WaitGroup

	orphanScan progress.Job

	sweeps map[share]*sweep                // owned by diskPass
	unread map[placement.PGID]unreferenced // the same
	loose  looseScan
	passes *retry.Tasks // owned by diskPass

	mu    sync.Mutex
	stats map[raftgroup.GroupID]*GroupStats
	scans map[placement.PGID]time.Time // when the last scan for orphans began

	retries map[heldKey]nextTry
	counts  map[raftgroup.GroupID]queueCount
	early   map[raftgroup.GroupID]reclaiming
}

// GroupStats is what the last pass over a group that this node leads has found.
type GroupStats struct {
	At           time.Time
	Debts        int               // blobs with owed shards
	DebtsByLeft  map[int]int       // the same by redundancy left
	Deletions    int               // blobs due for deletion that could not be deleted yet
	Waiting      int               // blobs in the queue that are not due yet
	ForReads     int               // of Waiting, those that only the read horizon holds
	ForDisks     map[uint32]uint64 // of Deletions, those that one disk has yet to delete; shared
	WaitingBytes uint64            // payload bytes of all in the queue
	WaitingRaw   uint64            // the same on the disks
	Why          string            // why debts or deletions wait, for people
	OldestDebt   store.Time        // creation of the oldest blob with a debt
	DebtsByDisk  map[uint32]uint64 // owed shards, by who should have them; shared
	Jobs         *GroupJobs

	// DebtsIncomplete is set if the debts could not all be read.
	DebtsIncomplete bool
}

// Start begins the work.
func Start(cfg Config) *Worker {
	ctx, cancel := context.WithCancel(context.Background())
	w := &Worker{
		cfg: cfg, cancel: cancel, stats: map[raftgroup.GroupID]*GroupStats{},
		sweeps: map[share]*sweep{}, scans: map[placement.PGID]time.Time{},
		retries: map[heldKey]nextTry{}, counts: map[raftgroup.GroupID]queueCount{},
		early: map[raftgroup.GroupID]reclaiming{}, unread: map[placement.PGID]unreferenced{},
		passes: retry.TrackEach(cfg.Retries, "garbage-collection"),
	}
	w.done.Go(func() { w.every(ctx, w.leaderPass) })
	w.done.Go(func() { w.every(ctx, w.paced(w.diskPass)) })
	w.done.Go(func() { w.every(ctx, w.paced(w.loosePass)) })
	return w
}

// Close ends the work.
func (w *Worker) Close() {
	w.cancel()
	w.done.Wait()
}

// Stats returns what is owed and queued in the groups that this node leads.
func (w *Worker) Stats() map[raftgroup.GroupID]GroupStats {
	w.mu.Lock()
	defer w.mu.Unlock()
	out := map[raftgroup.GroupID]GroupStats{}
	for id, s := range w.stats {
		out[id] = *s
	}
	return out
}

// every runs pass once a second.
func (w *Worker) every(ctx context.Context, pass func(context.Context)) {
	for range retry.Ticks(ctx, leaderInterval) {
		pass(ctx)
	}
}

// paced lets pass run each diskInterval of the node's clock, and sooner after a failure.
func (w *Worker) paced(pass func(context.Context) (complete bool)) func(context.Context) {
	due, backoff := w.cfg.Clock().Add(diskInterval), retry.Exponential(diskRetry, diskInterval)
	return func(ctx context.Context) {
		switch now := w.cfg.Clock(); {
		case now.Before(due):
		case pass(ctx):
			due = now.Add(diskInterval)
			backoff.Reset()
		default:
			due = now.Add(backoff.Next())
		}
	}
}

// leaderPass works off the lists of the groups that this node leads, all at
// once: one that waits must not hold up the others.
func (w *Worker) leaderPass(ctx context.Context) {
	var wg sync.WaitGroup
	reads := w.readsOfPass(ctx)
	deleteQueued := func(ctx context.Context, g *raftgroup.Group, s *GroupStats) error {
		return w.deleteQueued(ctx, g, s, reads)
	}
	for _, g := range w.cfg.Meta.Groups() {
		if !g.IsLeader() {
			w.forget(g.ID())
			continue
		}
		wg.Go(func() {
			s := &GroupStats{At: time.Now(), DebtsByLeft: map[int]int{}, DebtsByDisk: map[uint32]uint64{}, Jobs: w.jobsOf(g.ID())}
			run := func(kind string, job *progress.Job, pass func(context.Context, *raftgroup.Group, *GroupStats) error) {
				before := job.Report().Done
				err := pass(ctx, g, s)
				if job.Report().Done > before {
					w.trackGroup(kind, g.ID()).Done()
				}
				w.trackGroup(kind, g.ID()).Note(err)
				if err != nil && ctx.Err() == nil {
					s.Why = err.Error()
					w.cfg.Logger.Debug("background pass", "group", g.ID(), "err", err)
				}
			}
			run(backlogWork, &s.Jobs.Debts, w.payDebts)
			run(deletionWork, &s.Jobs.Deletes, deleteQueued)
			w.mu.Lock()
			w.stats[g.ID()] = s
			w.mu.Unlock()
		})
	}
	wg.Wait()
}

// onHold reports whether the rows are those of a restore or a recovery that nobody has accepted,
// or may be an old copy.
func (w *Worker) onHold() bool {
	return w.cfg.Root.View().Cluster().CollectionHeld || w.cfg.HoldAll != nil && w.cfg.HoldAll()
}

// The kinds of work on a group.
const (
	backlogWork  = "repair-backlog"
	deletionWork = "blob-deletion"
)

func (w *Worker) trackGroup(kind string, id raftgroup.GroupID) retry.Task {
	return retry.Track(w.cfg.Retries, kind, fmt.Sprint("group meta ", id))
}

func (w *Worker) forget(id raftgroup.GroupID) {
	w.trackGroup(backlogWork, id).Done()
	w.trackGroup(deletionWork, id).Done()
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.stats, id)
	delete(w.counts, id)
	delete(w.early, id)
}
