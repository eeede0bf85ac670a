package node

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/blob"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/dispatch"
	"github.com/cairn-storage/cairn/node/fill"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/journal"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/offsite/upload"
	"github.com/cairn-storage/cairn/node/peers"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/scrub"
	"github.com/cairn-storage/cairn/node/worker"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// begin does what needs the root: it makes the cluster on its founder,
// registers, waits until the cluster is formed, and opens the services.
func (n *Node) begin(ctx context.Context) {
	n.running.Go(func() { n.mustStart(ctx, n.enter) })
	n.mustStart(ctx, n.beginOnce)
}

func (n *Node) mustStart(ctx context.Context, step func(context.Context) error) {
	if err := step(ctx); err != nil && ctx.Err() == nil {
		n.log.Error("the node cannot start", "err", err)
		n.fatal(err)
	}
}

func (n *Node) beginOnce(ctx context.Context) error {
	writer, err := n.writerNumber(ctx)
	if err != nil {
		return err
	}
	if err := n.clock.Wait(ctx); err != nil {
		return err
	}
	n.openClients(writer)
	close(n.ready)
	n.tendRanges(ctx)
	if n.cfg.Backup.Target != "" {
		backup.Schedule{Cluster: n.Backups(), Settings: n.cfg.Backup, Clock: n.Now, Logger: n.log}.Run(ctx)
	}
	return nil
}

// openClients makes the store of this node, and starts the background work.
func (n *Node) openClients(writer uint32) {
	sessions, view := raftgroup.NewSessions(writer), n.root.View()
	remote := data.NewClient(n.fabric)
	n.rows = meta.NewClient(n.fabric, n.root, sessions, n.tasks, n.opts.Machines...)
	n.rows.Killpoint = n.opts.Killpoint
	n.rows.Host = n.host
	n.onClose(func() error { n.tasks.Close(); return nil })
	n.jobs = dispatch.Start(n.fabric, view, n.meta, n.rows, n.retries)
	n.onClose(func() error { n.jobs.Close(); return nil })
	n.peers = peers.New(n.fabric, writer, n.nodes)
	n.peers.Suspected = func(id placement.NodeID) bool {
		state := n.root.Live().Presumed(id)
		return state == root.Suspect || state == root.Down
	}
	n.peers.Informed = func() bool { return n.root.Live().Age(time.Now()) < 2*root.BeatInterval }
	repackers := map[store.Kind]store.Repacker{}
	for _, m := range n.opts.Machines {
		if r, ok := m.(store.Repacker); ok {
			repackers[m.Kind()] = r
		}
	}
	n.blobs = blob.New(blob.Config{
		Shards: remote, View: view, Live: n.root.Live(), Self: n.fabric.Self(), Sync: n.root.Sync, Writer: writer, Clock: n.opts.Clock, Killpoint: n.opts.Killpoint,
		Created: n.clock.Settled, Packed: slices.Collect(maps.Keys(repackers)),
		Meter: n.space, Discard: remote.Delete, Logger: n.log,
	})
	n.onClose(func() error { n.blobs.Close(); return nil })
	n.onClose(upload.Serve(n.fabric, upload.Source{
		Meta: n.meta, Blobs: n.blobs, Machines: n.opts.Machines, Key: n.clusterKey(), View: view, Slowdown: n.root.Live().Slowdown, Short: n.host.Short,
	}).Close)
	n.logs = journal.NewClient(n.fabric, view, n.root.Live())
	n.filler = fill.Start(fill.Config{
		Local: n.disks.data, Remote: remote, Blobs: n.blobs, Root: n.root, Logger: n.log, PassOver: n.passOver, Used: n.used,
		Kept: n.kept, Keepers: n.keepers, Retries: n.retries,
		Refs: func(ctx context.Context, visit func(store.NS, string, store.BlobID)) error {
			return n.Backups().EachRef(ctx, visit)
		},
		Killpoint: n.opts.Killpoint,
	})
	n.filler.Serve(n.fabric)
	n.onClose(func() error { n.filler.Close(); return nil })
	n.scrubber = scrub.Start(scrub.Config{
		Interval: n.cfg.ScrubInterval, Local: n.disks.data, Remote: remote, Blobs: n.blobs, Root: n.root,
		Filler: n.filler, Rows: n.rows, Logger: n.log, Journals: n.disks.holders, Logs: n.logs, Needs: n.segmentNeeds,
		Host: n.host, Groups: n.Groups, Clock: n.opts.Clock, Retries: n.retries,
		Refs: func(ctx context.Context, v meta.RefVisitor) error { return n.Backups().VisitRefs(ctx, v) },
	})
	n.scrubber.Serve(n.fabric)
	n.onClose(func() error { n.scrubber.Close(); return nil })
	n.worker = worker.Start(worker.Config{
		Fabric: n.fabric, Root: n.root, Meta: n.meta, Rows: n.rows, Data: remote, Local: n.disks.data,
		Blobs: n.blobs, Sessions: sessions, Clock: n.opts.Clock, Logger: n.log, Killpoint: n.opts.Killpoint,
		Space: n.space, Repackers: repackers, HoldScans: n.mirror.missingMirrorDisk, HoldAll: n.mirror.mayBeOldCopy, Retries: n.retries,
	})
	n.onClose(func() error { n.worker.Close(); return nil })
}

// passOver asks the owner of a blob whether it refers to it; see [meta.Client].
func (n *Node) passOver(ctx context.Context, owner store.Owner, blob store.BlobID, gen uint32, slot int) (bool, error) {
	return n.rows.PassOver(ctx, owner.NS, owner.Key, blob, gen, slot)
}

// used is a [fill.UsedFunc].
func (n *Node) used(ctx context.Context, owner store.Owner, blob store.BlobID) (bool, error) {
	used, err := n.rows.Used(ctx, owner.NS, owner.Key, []store.BlobID{blob})
	return err == nil && used[0], err
}

// initCluster writes the cluster's row, once. The CA's key goes into the root
// table, sealed, so that any member can let others in.
func (n *Node) initCluster(ctx context.Context) error {
	sealed, err := seal(n.clusterKey(), caLabel, []byte(n.id.CAKey))
	if err != nil {
		return err
	}
	row := &pb.ClusterRow{
		ClusterId: n.id.Cluster, FeatureLevel: uint32(version.Active(n.id.ClusterVersion)), Release: n.id.ClusterRelease, AdminTls: true,
		ExpectNodes: uint32(n.cfg.Expect), MetaGroups: uint32(n.cfg.MetaGroups),
		CaCert: []byte(n.id.CACert), CaKeySealed: sealed,
	}
	if n.id.Era != 0 { // see [Identity.inherit]
		row.Era = uint32(n.id.Era)
		row.Importing, row.JobsHeld, row.CollectionHeld = true, true, true
	}
	for {
		err := n.root.Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_Init{Init: row}}, nil)
		if err == nil || ctx.Err() != nil || !retryable(err) {
			return err
		}
		n.noteQuorum(err)
		n.logWaiting(err)
		retry.Sleep(ctx, 200*time.Millisecond)
	}
}

// followMap keeps what follows from the root's rows: the addresses of the
// peers, also for the next start, the replicas this node should have, and, where it leads, the members
// of the groups.
func (n *Node) followMap(ctx context.Context) {
	var saved savedMap
	savedVersion := version.Active(n.id.ClusterVersion)
	openings := retry.TrackEach(n.retries, "replica-open")
	changes := retry.TrackEach(n.retries, "voter-change")
	for ctx.Err() == nil {
		_, changed := n.root.View().Epoch()
		n.followVersion(&savedVersion)
		n.followRemovals()
		openings.Note(n.openGroups())
		n.saveMap(&saved)
		n.rememberSeeds()
		n.handOver(ctx)
		again := reconcileInterval
		settled, results := n.reconcile(ctx)
		changes.Note(results)
		if !settled {
			again = learnerInterval
		}
		retry.SleepOrWake(ctx, again, changed)
	}
}

// How often memberships are compared although nothing changed in the map, and
// while a group waits for a learner.
const (
	reconcileInterval = time.Second
	learnerInterval   = 50 * time.Millisecond
)

// groupResource names a Raft group in the status.
func groupResource(id uint32) string { return "group " + health.GroupName(id) }

// openGroups opens the replicas that the map gives this node, and returns the errors by group.
func (n *Node) openGroups() (failed map[string]error) {
	view := n.root.View()
	for _, p := range view.Nodes() {
		if id := nodeID(p); id != n.id.Node && p.Addr != "" {
			n.addresses.fromMap(id, p.Addr)
		}
	}
	era := view.Recovered()
	groups := view.Groups()
	if view.Recovered() != era || !n.joinGeneration(era) {
		return nil
	}
	failed = map[string]error{}
	for _, g := range groups {
		for _, m := range g.Members {
			if m.Node != uint32(n.id.Node) {
				continue
			}
			if err := n.openGroup(g.Id, firstMembers(g)); err != nil {
				n.log.Error("open group", "group", g.Id, "err", err)
				failed[groupResource(g.Id)] = err
			}
		}
	}
	return failed
}

// firstMembers is the configuration a group begins with: the incarnations that
// its row was made for. A wiped node is not among them and waits to be added.
func firstMembers(g *pb.GroupRow) []raftgroup.Member {
	if g.Id == uint32(root.Group) {
		return nil // the founder alone began it; others are added
	}
	var out []raftgroup.Member
	for _, m := range g.Members {
		if len(m.Incarnation) != len(raftgroup.Incarnation{}) {
			return nil // a vote has moved: the group runs, and the rest must not begin another
		}
		out = append(out, raftgroup.Member{
			Node: memberNode(m), Incarnation: raftgroup.Incarnation(m.Incarnation), Voter: true,
		})
	}
	return out
}

// reconcile brings the members of the groups that this node leads to what the
// map wants. It reports whether none of them waits for a learner, and the errors by group.
func (n *Node) reconcile(ctx context.Context) (settled bool, failed map[string]error) {
	if !n.isRegistered() {
		return true, nil // after a restart the map may be old, and would undo later changes of members
	}
	settled = true
	failed = map[string]error{}
	for _, g := range n.Groups() {
		want := n.root.View().GroupMembers(uint32(g.ID()))
		if len(want) == 0 || !g.IsLeader() {
			continue
		}
		p, err := n.reconcileGroup(ctx, g, want)
		if err != nil && ctx.Err() == nil {
			n.log.Warn("change of group members", "group", g.ID(), "err", err)
			failed[groupResource(uint32(g.ID()))] = err
		}
		settled = settled && p != raftgroup.Waiting
	}
	return settled, failed
}

// reconcileGroup makes step after step while there is one to make.
func (n *Node) reconcileGroup(ctx context.Context, g *raftgroup.Group, want []raftgroup.Wanted) (raftgroup.Progress, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for {
		p, err := g.Reconcile(ctx, want)
		if err != nil || p != raftgroup.Stepped {
			return p, err
		}
	}
}
