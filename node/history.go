package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// A recovery with loss forks the history of the Raft groups. It cannot name the nodes that joined in
// the lost entries, and those may go on with the other branch. So each node records the generation
// that its replicas follow, and Raft calls pass only within one ([raftGate]).
//
// All survivors record a generation before the root group commits it. A node that learns of a
// committed one that it has not recorded was therefore left out. If it has replicas, it stops and
// leaves them as they are. If not, it joins the generation.

// reasonGeneration marks the rejection of a node that may have been left out of a recovery.
const reasonGeneration = "generation"

// generationFormat is the resource of that error: the latest committed generation.
const generationFormat = "generation %d"

// history is what the fence knows of recoveries with loss.
type history struct {
	followed atomic.Uint32 // the node's copy of [Identity.History]
	view     atomic.Pointer[root.View]
	news     chan sighting
}

// sighting is a peer's word that a generation is committed.
type sighting struct {
	peer placement.NodeID
	era  store.Era
}

func (h *history) current() store.Era { return store.Era(h.followed.Load()) }

// committed returns the generation of the last recovery in the map.
func (h *history) committed() store.Era {
	if view := h.view.Load(); view != nil {
		return view.Recovered()
	}
	return 0
}

func (h *history) rejection() error {
	return &store.Error{
		Op: "call", Kind: store.KindUnavailable, Reason: reasonGeneration, Resource: fmt.Sprintf(generationFormat, h.committed()),
		Err: errors.New("the two nodes did not take part in the same recovery"),
	}
}

// admits rejects a node that joined in lost entries, until it has taken its number back. The calls
// that it needs for that pass.
func (h *history) admits(peer placement.NodeID, m fabric.Method, req *fabric.Message) error {
	era := h.committed()
	if peer == 0 || uint64(peer) >= era.First() || h.view.Load().Node(peer) != nil {
		return nil
	}
	open := []fabric.Method{rpc.RootWatch.Number, rpc.RootReadNames.Number, rpc.IdentityHandshake.Number, rpc.IdentityExchangeAddresses.Number}
	if slices.Contains(open, m) || m == rpc.RootPropose.Number && root.Registration(req).GetId() == uint32(peer) {
		return nil
	}
	return h.rejection()
}

// check passes on a rejection that names a later generation than this node follows.
func (h *history) check(peer placement.NodeID, err error) {
	e, ok := errors.AsType[*store.Error](err)
	if !ok || e.Reason != reasonGeneration {
		return
	}
	var era store.Era
	if _, err := fmt.Sscanf(e.Resource, generationFormat, &era); err != nil || era <= h.current() {
		return
	}
	select {
	case h.news <- sighting{peer, era}:
	default: // the next call is rejected too
	}
}

// followSightings acts on the generations of which peers tell, until ctx ends.
func (n *Node) followSightings(ctx context.Context) {
	for {
		select {
		case s := <-n.fence.history.news:
			if !n.stopIfLeftOut(s.era) {
				n.loadMapAt(ctx, s.peer)
			}
		case <-ctx.Done():
			return
		}
	}
}

func (n *Node) loadMapAt(ctx context.Context, peer placement.NodeID) {
	ctx, cancel := context.WithTimeout(ctx, syncTimeout)
	defer cancel()
	if err := n.root.Load(ctx, peer); err != nil {
		n.log.Debug("cannot load the newer map of a peer", "peer", peer, "err", err)
	}
}

// stopIfLeftOut stops the node if its replicas are from before a committed generation.
func (n *Node) stopIfLeftOut(era store.Era) bool {
	// A node joins a generation before it opens a replica, so the replicas are read first. A
	// restored map may have the epoch of a recovery from before the restore.
	hasReplicas := len(n.Groups()) > 0 || len(n.host.Stored()) > 0
	if !hasReplicas || era <= n.fence.history.current() || era < n.id.Era {
		return false
	}
	if !n.expelled.Load() {
		n.log.Error("this node joined in log entries that `cairn recover` lost, and its metadata is not that of the recovered cluster", "generation", era)
	}
	n.expel(true)
	return true
}

// joinGeneration reports whether the node may have replicas in a committed generation. Only the
// goroutine that opens replicas calls it.
func (n *Node) joinGeneration(era store.Era) bool {
	if era <= n.fence.history.current() {
		return true
	}
	if n.stopIfLeftOut(era) {
		return false
	}
	err := n.recordHistory(era)
	if err != nil {
		n.log.Warn("cannot record the generation", "err", err)
	}
	return err == nil
}

// recordHistory durably ends all Raft calls to and from earlier generations.
func (n *Node) recordHistory(era store.Era) error {
	n.fencing.Lock()
	defer n.fencing.Unlock()
	if era <= n.fence.history.current() {
		return nil
	}
	err := n.stored.amend(func(id *Identity) {
		id.History = era
		id.beginEra(era)
	})
	if err == nil {
		n.fence.history.followed.Store(uint32(era))
	}
	return err
}
