package dispatch

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/assign"
)

// probeEvery is how often a node asks one group, in turn, for jobs that have no worker.
const probeEvery = 2 * time.Second

// deletedProbes is after how many probes deletions lead to a rescan.
const deletedProbes = 150

// Dispatcher implements [store.Jobs]. Its methods may be called concurrently.
type Dispatcher struct {
	fabric  fabric.Fabric
	view    *root.View
	server  *meta.Server
	rows    *meta.Client
	retries store.Retries
	lessor  lessor
	stop    context.CancelFunc
	running parallel.Group

	mu       sync.Mutex // is taken before the view's lock
	workers  assign.Table
	pollers  map[uint32]*poller
	followed map[uint32]bool // the groups with ranges of the assigned resources that were split, and of tables
	tables   []store.NS      // those that the assigned resources shared at the last rescan
	groups   []uint32        // all metadata groups
	cluster  *pb.ClusterRow
	reshaped bool // ranges have changed since the last rescan
	deleted  bool // a namespace was deleted since then, so entries that watched it have a new home

	newsMu sync.Mutex // is taken last
	news   news
	wake   chan struct{}
}

// news is what has happened since [Dispatcher.run] last looked.
type news struct {
	workers bool // were added or removed
	rescan  bool
	elected []uint32 // the groups that this node has begun to lead
	changes []root.Change
}

// Start returns the dispatcher of a node. Close it.
func Start(f fabric.Fabric, view *root.View, server *meta.Server, rows *meta.Client, retries store.Retries) *Dispatcher {
	d := &Dispatcher{
		retries: retries,
		fabric:  f, view: view, server: server, rows: rows, pollers: map[uint32]*poller{}, wake: make(chan struct{}, 1),
		lessor: lessor{self: f.Self(), leads: server.Leads, groups: map[uint32]ledGroup{}},
	}
	server.Observe(&meta.Observer{Committed: d.lessor.committed, LeaderChanged: d.leaderChanged})
	view.Observe(func(c root.Change) { d.note(func(n *news) { n.changes = append(n.changes, c) }) })
	rpc.DispatchPoll.Handle(f, d.lessor.poll)
	rpc.DispatchList.Handle(f, d.list)
	ctx, stop := context.WithCancel(context.Background())
	d.stop = stop
	d.running.Go(func() { d.run(ctx) })
	return d
}

// Close revokes all assignments.
func (d *Dispatcher) Close() {
	d.stop()
	d.running.Wait()
	d.mu.Lock()
	defer d.mu.Unlock()
	d.workers.RevokeAll()
}

func (d *Dispatcher) leaderChanged(group uint32, leads bool) {
	d.lessor.forget(group)
	if leads {
		d.note(func(n *news) { n.elected = append(n.elected, group) })
	}
}

func (d *Dispatcher) note(change func(*news)) {
	d.newsMu.Lock()
	defer d.newsMu.Unlock()
	change(&d.news)
	signal(d.wake)
}

func (d *Dispatcher) takeNews() news {
	d.newsMu.Lock()
	defer d.newsMu.Unlock()
	n := d.news
	d.news = news{}
	return n
}

// AddWorker implements [store.Jobs].
func (d *Dispatcher) AddWorker(job store.JobSpec, w store.Worker) (remove func()) {
	d.changeWorkers(func() { d.workers.Add(job, w) })
	return func() { d.changeWorkers(func() { d.workers.Remove(w) }) }
}

func (d *Dispatcher) changeWorkers(change func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	change()
	d.lessor.setOwn(namesOf(d.workers.Jobs()))
	d.note(func(n *news) { n.workers = true })
}

// run assigns resources to the workers until ctx ends.
func (d *Dispatcher) run(ctx context.Context) {
	probe := time.NewTicker(probeEvery)
	defer probe.Stop()
	for turn := int(d.fabric.Self()); ctx.Err() == nil; {
		select {
		case <-ctx.Done():
		case <-d.wake:
			d.update(ctx, d.takeNews())
		case <-probe.C:
			turn++
			d.probe(ctx, turn)
		}
	}
}

// update acts on news.
func (d *Dispatcher) update(ctx context.Context, n news) {
	d.mu.Lock()
	defer d.mu.Unlock()
	rescan := d.followClusterLocked() || n.rescan || n.workers
	for _, c := range n.changes {
		switch {
		case c.All:
			d.workers.ChangesMissed(everyNamespace)
			rescan = true
		case c.Ranges != 0:
			// The group that a range has left may not have reported its last changes.
			d.workers.RowsChanged(c.Ranges, store.AllCols)
			if len(d.view.Ranges(c.Ranges)) > 0 {
				d.reshaped = true
			} else {
				d.deleted = true
			}
		default:
			entry, _ := d.view.Name(c.Kind, c.Name)
			d.workers.EntryChanged(c.Kind, c.Name, entry, d.ownsLocked)
		}
	}
	if n.workers {
		n.elected = d.groups
	}
	for _, group := range n.elected {
		d.pollLocked(ctx, group, true)
	}
	if rescan || !slices.Equal(d.tables, d.workers.SharedTables()) {
		d.rescanLocked(ctx)
	}
}

func everyNamespace(store.NS) bool { return true }

// followClusterLocked takes over the cluster's version, generation and groups, and reports whether
// assignments must be decided again.
func (d *Dispatcher) followClusterLocked() (rescan bool) {
	cluster := d.view.Cluster()
	if cluster.Era != d.cluster.GetEra() || cluster.JobsHeld != d.cluster.GetJobsHeld() { // finished work may have been lost
		d.workers.RevokeAll()
		rescan = true
	}
	if cluster.FeatureLevel != d.cluster.GetFeatureLevel() {
		d.workers.ChangesMissed(everyNamespace)
	}
	d.cluster = cluster
	var groups []uint32
	for _, g := range d.view.Groups() {
		if g.Id != uint32(root.Group) {
			groups = append(groups, g.Id)
		}
	}
	rescan = rescan || !slices.Equal(groups, d.groups)
	d.groups = groups
	return rescan
}

// probe asks one group for jobs, and resumes the polls that an error has ended.
func (d *Dispatcher) probe(ctx context.Context, turn int) {
	replicas := d.server.Groups()
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.followClusterLocked() || d.reshaped || d.deleted && turn%deletedProbes == 0 {
		d.rescanLocked(ctx)
	}
	d.collectFailingLocked()
	for i, group := range d.groups {
		if i == turn%len(d.groups) || d.followed[group] {
			d.pollLocked(ctx, group, false)
		}
	}
	for _, g := range replicas {
		if g.IsLeader() {
			d.pollLocked(ctx, uint32(g.ID()), false)
		}
	}
}

// rescanLocked decides all assignments again, from memory.
func (d *Dispatcher) rescanLocked(ctx context.Context) {
	d.reshaped = false
	d.deleted = false
	d.workers.Rescan(d.view.EachName, d.ownsLocked)
	d.followed = map[uint32]bool{}
	for _, ns := range d.view.Reshaped() {
		if d.workers.Watches(ns) {
			d.followLocked(ctx, ns)
		}
	}
	d.tables = d.workers.SharedTables()
	for _, ns := range d.tables {
		d.followLocked(ctx, ns)
	}
}

// followLocked polls the groups of all ranges of a namespace.
func (d *Dispatcher) followLocked(ctx context.Context, ns store.NS) {
	for _, r := range d.view.Ranges(ns) {
		d.followed[r.Group] = true
		d.pollLocked(ctx, r.Group, false)
	}
}

// collectFailingLocked gives each poller the failing tasks to report.
func (d *Dispatcher) collectFailingLocked() {
	for _, p := range d.pollers {
		p.failing = nil
	}
	d.workers.EachFailing(func(job string, resource store.Name, ns store.NS) {
		if home := d.homeLocked(resource, ns); home != nil && len(home.failing) < maxFailing {
			home.failing = append(home.failing, &pb.DispatchTask{Job: job, Resource: resource.ID})
		}
	})
}

// ownsLocked implements [assign.Owns].
func (d *Dispatcher) ownsLocked(job *store.JobSpec, resource store.Name, ns store.NS) bool {
	if d.cluster.GetJobsHeld() {
		return false
	}
	if job.Everywhere {
		return true
	}
	home := d.homeLocked(resource, ns)
	return home != nil && (slices.Contains(home.leased, job.Name) || home.shared[task{job.Name, resource.ID}])
}

// homeLocked returns the poller of a resource's group, or nil. Resources without a namespace are spread
// over the groups.
func (d *Dispatcher) homeLocked(resource store.Name, ns store.NS) *poller {
	if first, ok := d.view.RangeOf(ns, nil); ok {
		return d.pollers[first.Group]
	}
	if len(d.groups) == 0 {
		return nil
	}
	return d.pollers[d.groups[resource.ID%uint64(len(d.groups))]]
}

// Retries implements [store.Jobs].
func (d *Dispatcher) Retries() store.Retries { return d.retries }
