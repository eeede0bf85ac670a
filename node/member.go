package node

import (
	"crypto/sha256"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// member is what all parts of a node share: who it is, its way to the cluster, and how far it has
// started. It refers to none of the parts.
type member struct {
	cfg  *config.Config
	opts Options
	log  *slog.Logger

	retries *retry.Tracker

	id     *Identity // as of the start
	stored *identityStore

	fabric fabric.Fabric // behind the fence
	fence  *fence
	root   *root.Client // set when the replicas are opened

	registered chan struct{} // closed when the root knows this incarnation
	ready      chan struct{} // closed when the node can serve clients
	rejections rejections

	killed  atomic.Bool
	running sync.WaitGroup
	closers []func() error
}

func newMember(cfg *config.Config, id *Identity, opts Options) *member {
	log := opts.Logger.With("node", id.Name)
	return &member{
		cfg: cfg, opts: opts, log: log, retries: retry.NewTracker(log), fabric: opts.Fabric,
		id: id, stored: &identityStore{dir: cfg.Dir},
		registered: make(chan struct{}), ready: make(chan struct{}),
	}
}

// Retries returns where the loops of this node and of its services report their failures.
func (m *member) Retries() store.Retries { return m.retries }

// track returns the task of a loop that works for the whole node.
func (m *member) track(kind string) retry.Task { return retry.Track(m.retries, kind, "") }

func (m *member) isRegistered() bool { return isClosed(m.registered) }

func (m *member) isReady() bool { return isClosed(m.ready) }

func (m *member) onClose(f func() error) { m.closers = append(m.closers, f) }

func (m *member) seeds() []placement.NodeID {
	return slices.AppendSeq([]placement.NodeID{m.id.Node}, maps.Keys(m.id.Seeds))
}

func (m *member) fatal(err error) {
	if m.opts.OnFatal != nil {
		m.opts.OnFatal(err)
	}
}

// nodes returns all nodes of the cluster.
func (m *member) nodes() (ids []placement.NodeID) {
	for _, row := range m.root.View().Nodes() {
		ids = append(ids, nodeID(row))
	}
	return ids
}

func (m *member) clusterKey() pki.ClusterKey { return pki.ClusterKey(m.id.ClusterKey) }

// SigningKey returns the key of join tokens, sessions and client certificates.
func (m *member) SigningKey() [32]byte {
	if len(m.id.SigningKey) == 0 {
		return m.clusterKey()
	}
	return sha256.Sum256(m.id.SigningKey)
}
