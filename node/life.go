package node

import (
	"encoding/hex"
	"errors"
	"maps"
	"path/filepath"

	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// openHost opens the node's Raft log and what belongs to it, in a new incarnation if
// the log of the present one is gone. See "Lives" in the package's comment.
func (n *Node) openHost() error {
	if n.id.Restoring {
		return &store.Error{
			Op: "open metadata", Kind: store.KindConflict, Resource: metaDir(n.cfg),
			Err: errors.New("its restore was interrupted"), Hint: "run `cairn restore` again",
		}
	}
	err := n.checkMetaMounted()
	if err == nil && n.id.Discard {
		err = n.discardMeta()
	}
	if err == nil {
		n.guard.witness, err = openWitness(n.metaFS(), n.cfg.Dir)
	}
	if err != nil {
		return err
	}
	err = n.tryHost()
	if store.ReasonOf(err) == "life" && len(n.id.Former) == len(n.id.Incarnation) {
		err = n.resumeFormer()
	}
	if store.Is(err, store.KindNotFound) {
		if err = n.reincarnate(); err == nil {
			err = n.tryHost()
		}
	}
	if err != nil {
		return err
	}
	n.onClose(n.stopHost)
	mounted := n.metaMounted()
	if !n.id.Fresh {
		n.rememberMount(mounted)
		return nil
	}
	n.id.Fresh = false
	return n.stored.amend(func(id *Identity) { id.Fresh, id.Discard, id.MetaMounted = false, false, mounted })
}

func (n *Node) tryHost() (err error) {
	n.guard.incarnation = hex.EncodeToString(n.id.Incarnation[:])
	n.host, err = raftgroup.Open(raftgroup.Options{
		Dir: metaDir(n.cfg), Fabric: raftGate{n.fabric, n.guard}, Incarnation: n.id.Incarnation, Begun: !n.id.Fresh,
		Logger: n.log, OnFatal: n.opts.OnFatal, Clock: n.opts.Clock, Cluster: n.clock, FS: n.mirror.hostFS(), Killpoint: n.opts.Killpoint,
		SegmentBytes: n.opts.LogSegmentBytes,
	})
	return err
}

func metaDir(cfg *config.Config) string { return filepath.Join(cfg.Dir, "meta") }

// reincarnate makes the node one that Raft has never met.
func (n *Node) reincarnate() error {
	if err := n.mirror.checkNoMirror(); err != nil {
		return err
	}
	if len(n.id.Seeds) == 0 {
		return &store.Error{
			Op: "open metadata", Kind: store.KindCorrupt, Resource: metaDir(n.cfg),
			Err:  errors.New("it is missing, and no other node has the cluster map"),
			Hint: "check that its disk is mounted; if it is lost, move node.json away to start from the metadata mirror, or see `cairn restore --help`",
		}
	}
	inc := newIncarnation()
	n.log.Error("the node's metadata is missing; it is non-voting until it has copied the metadata from the other nodes", "dir", metaDir(n.cfg))
	n.id.succeed(inc)
	return n.stored.amend(func(id *Identity) { id.succeed(inc) })
}

// rememberSeeds keeps the addresses of the other root replicas in the identity: a node
// without a log has no other way to the map.
func (n *Node) rememberSeeds() {
	seeds := seedsOf(n.root.View(), n.id.Node)
	if len(seeds) == 0 || maps.Equal(seeds, n.id.Seeds) {
		n.track("saving-addresses").Done()
		return
	}
	err := n.stored.amend(func(id *Identity) { id.Seeds = seeds })
	n.track("saving-addresses").Note(err)
	if err != nil {
		n.log.Warn("cannot save the addresses of the root Raft group's replicas", "err", err)
		return
	}
	n.id.Seeds = seeds
}

func seedsOf(view *root.View, self placement.NodeID) map[placement.NodeID]string {
	seeds := map[placement.NodeID]string{}
	for _, id := range view.GroupNodes(uint32(root.Group)) {
		if id != self {
			seeds[id] = view.Node(id).GetAddr()
		}
	}
	return seeds
}
