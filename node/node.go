package node

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"golang.org/x/time/rate"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/internal/killpoint"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/blob"
	"github.com/cairn-storage/cairn/node/clock"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/dispatch"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/fill"
	"github.com/cairn-storage/cairn/node/journal"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/peers"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/recovery"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/route"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/node/scrub"
	"github.com/cairn-storage/cairn/node/space"
	"github.com/cairn-storage/cairn/node/worker"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Node is one running node. It starts and stops its parts; see "Parts" in the package's comment.
type Node struct {
	// The exported methods of these are the node's.
	*member
	*replicas
	*certificates
	*joining

	guard  *identityGuard
	disks  *diskSet
	mirror *metaMirror

	clock     *clock.Clock
	planner   *root.Planner
	space     *space.Meter
	addresses *addressBook
	router    *route.Router

	// The parts below need the root and exist once ready is closed.
	rows     *meta.Client
	tasks    *meta.Tasks
	jobs     *dispatch.Dispatcher
	peers    *peers.Peers
	blobs    *blob.Client
	logs     *journal.Client
	filler   *fill.Filler
	scrubber *scrub.Scrubber
	worker   *worker.Worker

	servicesReport atomic.Pointer[func(*pb.ReportReply)]
	fallbacks      atomic.Pointer[[]uint32] // fallback groups that the disks have shards of
	started        time.Time
	// quorumLost is closed by noteQuorumLost, when the node is sure of its identity and the root
	// group cannot register it.
	quorumLost     chan struct{}
	noteQuorumLost func()
	waitingLog     rate.Sometimes
	fencing        sync.Mutex // held while nodes are fenced
	expelled       atomic.Bool
	cancel         context.CancelFunc
	stopping       <-chan struct{} // closed by cancel

	savedAccess atomic.Uint64 // the value of [root.View.AccessChanges] that is durable
}

// Options are what the process gives a node beside its configuration.
type Options struct {
	// Fabric connects it to the others; the node does not close it.
	Fabric fabric.Fabric
	Logger *slog.Logger
	// Machines are the services' state machines; all nodes must have the same.
	Machines []store.Machine
	// OnFatal is called when a disk failure left the node unable to keep its
	// promises; it should be closed.
	OnFatal func(error)
	// Clock is the node's system clock, its vote on the cluster time (package clock);
	// nil means time.Now.
	Clock func() time.Time
	// Credentials are what Fabric connects with; the node renews them. nil: the
	// nodes are in one process and need none.
	Credentials *pki.Credentials

	// MetaFS has the metadata, and Volume returns where the disk of a path lives; nil
	// means in the operating system's directories.
	MetaFS vfs.FS
	Volume func(path string) disk.Volume

	// LogSegmentBytes is the size of the Raft log's files; 0 but in tests.
	LogSegmentBytes int64
	// FormerReplicaAge is how long the node keeps a replica after it has left the group; 0 but in tests.
	FormerReplicaAge time.Duration

	Killpoint killpoint.Hook // nil but in tests
}

// Open starts the node whose identity is in cfg.Dir. It returns when the node
// serves others; see [Node.Ready] for the rest.
func Open(cfg *config.Config, opts Options) (*Node, error) {
	id, err := LoadIdentity(cfg.Dir)
	if err != nil {
		return nil, err
	}
	if opts.Clock == nil {
		opts.Clock = time.Now
	}
	if opts.Volume == nil {
		opts.Volume = disk.OSVolume
	}
	ctx, cancel := context.WithCancel(context.Background())
	n := &Node{
		member: newMember(cfg, id, opts), replicas: &replicas{},
		cancel: cancel, stopping: ctx.Done(), started: time.Now(), quorumLost: make(chan struct{}),
		waitingLog: rate.Sometimes{Interval: 10 * time.Second},
	}
	n.makeParts()
	n.noteQuorumLost = sync.OnceFunc(func() { close(n.quorumLost) })
	if err := n.open(ctx); err != nil {
		return nil, errors.Join(err, n.Close())
	}
	return n, nil
}

// makeParts gives each part what it needs of the others.
func (n *Node) makeParts() {
	n.guard = &identityGuard{member: n.member, replicas: n.replicas}
	n.disks = &diskSet{member: n.member, register: n.register, changed: func() { n.scrubber.Refresh() }}
	n.mirror = &metaMirror{member: n.member, replicas: n.replicas, disks: n.disks}
	n.disks.admit = n.mirror.admitDisk
	n.certificates = &certificates{member: n.member, replicas: n.replicas, register: n.disks.reregister, contacts: n.contacts}
	n.certificates.generation.Store(n.id.CAGeneration)
	n.joining = &joining{member: n.member, certs: n.certificates, report: n.completeReport}
}

func (n *Node) open(ctx context.Context) error {
	if err := n.openVersion(); err != nil {
		return err
	}
	if err := n.openFence(); err != nil {
		return err
	}
	n.addresses = newAddressBook(n.fabric)
	for peer, addr := range n.id.Seeds {
		n.addresses.fromMap(peer, addr)
	}
	n.tasks = meta.NewTasks(n.fabric)
	n.openClock()
	for _, step := range []func() error{n.mirror.open, n.openRaft, n.mirror.renew} {
		if err := step(); err != nil {
			return err
		}
	}
	n.router.ServeRelays(n.fence)
	n.running.Go(func() { n.router.Run(ctx) })
	n.running.Go(func() { n.clock.Run(ctx) })
	if err := n.disks.open(); err != nil {
		return err
	}
	n.onClose(backup.NewServer(n.fabric, n.Groups, n.opts.Killpoint).Close)
	n.openSpace(ctx)
	n.serveReport(ctx)
	n.joining.serveJoins()
	rpc.IdentityPresence.Handle(n.fabric, n.servePresence)
	n.guard.start(ctx)
	n.serveRecovery(ctx)
	n.running.Go(func() { n.followMap(ctx) })
	n.running.Go(func() { n.saveAccess(ctx) })
	n.running.Go(func() { n.deleteFormerReplicas(ctx) })
	n.running.Go(func() { n.balanceLeaders(ctx) })
	n.running.Go(func() { n.begin(ctx) })
	n.running.Go(func() { n.watchFallbacks(ctx) })
	n.mirror.start(ctx)
	if n.opts.Credentials != nil {
		n.certificates.publishCA()
		n.running.Go(func() { n.certificates.renewCertificates(ctx) })
		rpc.IdentityExchangeAddresses.Handle(n.fabric, n.serveAddresses)
		n.running.Go(func() { n.searchPeers(ctx) })
	}
	return nil
}

// openRaft starts the host, the way to the root, and the replicas that this
// node has state of.
func (n *Node) openRaft() (err error) {
	if err := n.openHost(); err != nil {
		return err
	}
	n.rootServer = root.NewServer(n.host, n.fabric)
	n.root = root.StartClient(root.ClientConfig{
		Fabric: n.fabric, Logger: n.log, Seeds: n.seeds(), Session: randomSession(), Beat: n.heartbeat,
	})
	n.fence.history.view.Store(n.root.View())
	n.onClose(func() error { n.rootServer.Close(); n.root.Close(); return nil })
	n.meta = meta.NewServer(n.host, n.root.View(), n.fabric, n.log, n.opts.Machines...)
	n.meta.Root = n.root
	n.planner = root.StartPlanner(n.root, n.rootServer, n.cfg.DownOut, n.cfg.OneZone, n.Recovery().CheckJournals, n.log)
	n.onClose(func() error { n.planner.Close(); return nil })
	return n.resumeGroups()
}

// resumeGroups starts the replicas that are on disk, and the root group's first
// one on the founder.
func (n *Node) resumeGroups() error {
	stored := n.host.Stored()
	if n.id.Founder && len(stored) == 0 {
		self := raftgroup.Member{Node: n.id.Node, Incarnation: n.id.Incarnation, Voter: true}
		return n.rootServer.Open([]raftgroup.Member{self})
	}
	for _, g := range stored {
		if err := n.openGroup(uint32(g), nil); err != nil {
			return err
		}
	}
	return nil
}

// randomSession names commands by a random client number with the top bit set;
// numbers given by the root have it clear.
func randomSession() *raftgroup.Session {
	var b [8]byte
	rand.Read(b[:]) // never fails
	return raftgroup.NewSession(binary.BigEndian.Uint64(b[:]) | 1<<63)
}

// Kill stops the node as kill -9 stops a process: nothing is flushed, and the
// next Open recovers. Cut the node off its fabric first.
func (n *Node) Kill() {
	n.killed.Store(true)
	_ = n.Close() // a killed process reports nothing
}

func (n *Node) stopHost() error {
	if n.killed.Load() {
		n.host.Kill()
		return nil
	}
	return n.host.Close()
}

// Close stops the node and flushes.
func (n *Node) Close() error {
	n.cancel()
	n.running.Wait()
	var errs []error
	for i := len(n.closers) - 1; i >= 0; i-- {
		errs = append(errs, n.closers[i]())
	}
	return errors.Join(errs...)
}

// ID returns the node's number.
func (n *Node) ID() placement.NodeID { return n.id.Node }

// Name returns the node's name.
func (n *Node) Name() string { return n.id.Name }

// Root returns the node's way to the root: its view of the cluster, the
// liveness of all, and the registry of names.
func (n *Node) Root() *root.Client { return n.root }

// Recovery returns the node as the coordinator of a recovery. It needs no quorum.
func (n *Node) Recovery() recovery.Cluster {
	return recovery.Cluster{Fabric: n.fabric, Root: n.root, RepairRanges: n.repairRanges, Killpoint: n.opts.Killpoint}
}

// Meta returns the node's metadata replicas.
func (n *Node) Meta() *meta.Server { return n.meta }

// Data returns the node's disks.
func (n *Node) Data() *data.Server { return n.disks.data }

// Filler returns the node's filler, and Worker its background work; both are nil
// until the node is ready.
func (n *Node) Filler() *fill.Filler { return n.filler }

// Worker returns the node's background work.
func (n *Node) Worker() *worker.Worker { return n.worker }

// ClusterKey returns the key that seals the cluster's secrets.
func (n *Node) ClusterKey() [32]byte { return n.clusterKey() }

// Ready is closed when the node can serve clients: it is registered and the
// cluster is formed, or the root group has only a read quorum.
func (n *Node) Ready() <-chan struct{} { return n.ready }

// Store returns the engine as services see it. It may be used once the node is
// ready.
func (n *Node) Store() store.Relay {
	return struct {
		store.Names
		store.NamedRows
		store.OwnedBlobs
		store.Classifier
		capacity.Engine
		store.Jobs
	}{n.root, n.rows, n.blobs, n.blobs, n.blobs, n.jobs}
}

// Peers connects this process to the others of a service. It may be used once the
// node is ready.
func (n *Node) Peers() store.Peers { return n.peers }

// Journals returns the write logs as services see them, on the holders of the whole
// cluster. It may be used once the node is ready.
func (n *Node) Journals() store.Journals { return n.logs }
