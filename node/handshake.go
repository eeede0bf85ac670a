package node

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// handshakeTimeout leaves the peer time to ask who else runs as this node, and to sync.
	handshakeTimeout = 2*presenceTimeout + time.Second

	reasonHandshake = "handshake" // the callee has had none with the calling process
	reasonDuplicate = "duplicate" // another process runs as the caller's node
	reasonUndecided = "undecided" // another process may
)

var errExcluded = store.Errorf(store.KindUnavailable, "raft call", "this node is a clone or was started from an old disk image, and does not participate in Raft")

// raftGate is the fabric as the node's Raft replicas see it: their calls pass only between two
// processes that have had a handshake and follow the same generation. Each call begins with the sum
// of the caller's run and that generation, which is 0 until a recovery with loss.
type raftGate struct {
	fabric.Fabric
	guard *identityGuard
}

const runSize = 8

// Call implements [fabric.Fabric].
func (g raftGate) Call(ctx context.Context, to placement.NodeID, m fabric.Method, req *fabric.Message) (*fabric.Message, error) {
	if !raftgroup.Replicates(m) {
		return g.Fabric.Call(ctx, to, m, req)
	}
	if g.guard.excluded() {
		return nil, errExcluded
	}
	stamp := g.guard.witness.run + uint64(g.guard.fence.history.current())
	head := binary.BigEndian.AppendUint64(make([]byte, 0, runSize+len(req.Head)), stamp)
	req = &fabric.Message{Head: append(head, req.Head...), Body: req.Body, PlainStream: req.PlainStream}
	if g.guard.witness.trustedRun(to) != 0 {
		if reply, err := g.Fabric.Call(ctx, to, m, req); err == nil || store.ReasonOf(err) != reasonHandshake {
			return reply, err
		}
	}
	if err := g.guard.handshake(ctx, to, false); err != nil {
		return nil, err
	}
	return g.Fabric.Call(ctx, to, m, req)
}

// Handle implements [fabric.Fabric].
func (g raftGate) Handle(m fabric.Method, h fabric.Handler) {
	if !raftgroup.Replicates(m) {
		g.Fabric.Handle(m, h)
		return
	}
	g.Fabric.Handle(m, func(ctx context.Context, from fabric.Peer, req *fabric.Message) (*fabric.Message, error) {
		if g.guard.excluded() {
			return nil, errExcluded
		}
		if err := g.checkStamp(from.Node, req.Head); err != nil {
			return nil, err
		}
		return h(ctx, from, &fabric.Message{Head: req.Head[runSize:], Body: req.Body})
	})
}

// checkStamp checks the beginning of a call.
func (g raftGate) checkStamp(from placement.NodeID, head []byte) error {
	run := g.guard.witness.trustedRun(from)
	history := &g.guard.fence.history
	if run == 0 || len(head) < runSize || binary.BigEndian.Uint64(head)-run > math.MaxUint8 {
		return &store.Error{Op: "raft call", Kind: store.KindUnavailable, Reason: reasonHandshake, Err: errors.New("no handshake with this process yet")}
	}
	if era := store.Era(binary.BigEndian.Uint64(head) - run); era != history.current() {
		return history.rejection()
	}
	return nil
}

// excluded reports whether this process must stay out of Raft.
func (g *identityGuard) excluded() bool {
	outdated, duplicate := g.witness.standing(g.incarnation)
	return outdated || duplicate
}

func (g *identityGuard) handshakeRequest(peer placement.NodeID) *pb.HandshakeRequest {
	return &pb.HandshakeRequest{State: g.stateFor(peer), Addr: g.cfg.Advertise}
}

func (g *identityGuard) stateFor(peer placement.NodeID) *pb.HandshakeState {
	state := g.witness.stateFor(peer, g.incarnation)
	state.MaxVersion = uint32(knownVersions(g.cfg).Max)
	return state
}

// handshake exchanges counters with a peer. With verify the peer also checks this node's
// incarnation against the root group, which takes a quorum.
func (g *identityGuard) handshake(ctx context.Context, peer placement.NodeID, verify bool) error {
	req := g.handshakeRequest(peer)
	req.Verify = verify && len(g.id.Former) == 0 // a new incarnation is not in the row yet
	reply, err := rpc.IdentityHandshake.Call(ctx, g.fabric, peer, req)
	if g.isOfFirstRelease(err) {
		return g.refuse(peer)
	}
	if err != nil {
		return g.checkRejected(err)
	}
	if err := g.checkPeerVersion(peer, reply.State); err != nil {
		return err
	}
	if reply.Superseded || !g.witness.meet(peer, g.incarnation, reply.State) {
		g.markOutdated()
		return errExcluded
	}
	return nil
}

// checkRejected stops this process if err says that another one runs as its node.
func (g *identityGuard) checkRejected(err error) error {
	if err != nil && store.ReasonOf(err) == reasonDuplicate {
		g.witness.setDuplicate()
		g.fatal(err)
	}
	return err
}

func (g *identityGuard) serveHandshake(ctx context.Context, from fabric.Peer, r *pb.HandshakeRequest) (*pb.HandshakeReply, error) {
	if r.GetState().GetRun() == 0 {
		return nil, store.Errorf(store.KindInvalid, "handshake", "a malformed request")
	}
	if g.excluded() {
		return nil, errExcluded
	}
	if err := g.checkPeerVersion(from.Node, r.State); err != nil {
		return nil, err
	}
	if r.State.Run != g.witness.trustedRun(from.Node) {
		if err := g.checkOnlyProcess(ctx, from.Node, r); err != nil {
			return nil, err
		}
	}
	if r.Outdated {
		name := g.root.View().Node(from.Node).GetName()
		g.reject(ctx, Rejection{
			Action: "StartNode", Node: name, Addr: r.Addr,
			Err: conflict("start node", fmt.Errorf("node %s was started from an old disk image; it does not vote until it has copied its metadata again", name), ""),
		})
		return &pb.HandshakeReply{}, nil
	}
	if !g.witness.meet(from.Node, g.incarnation, r.State) {
		g.markOutdated()
		return nil, errExcluded
	}
	return &pb.HandshakeReply{
		State: g.stateFor(from.Node), Superseded: r.Verify && g.superseded(ctx, from.Node, r.State.Incarnation),
	}, nil
}

// checkOnlyProcess rejects a caller if another process answers at its node's registered address.
// After a restart the caller itself answers there, and after a move nothing does.
func (g *identityGuard) checkOnlyProcess(ctx context.Context, id placement.NodeID, r *pb.HandshakeRequest) error {
	answer, maybeUp := g.presence(ctx, id)
	row := g.root.View().Node(id)
	switch {
	case answer != nil && answer.Run != r.State.Run:
		err := duplicateError(row.GetName(), row.GetAddr())
		g.reject(ctx, Rejection{Action: "StartNode", Node: row.GetName(), Addr: r.Addr, Err: err})
		return err
	case answer == nil && maybeUp && r.Addr != row.GetAddr():
		return &store.Error{
			Op: "start node", Kind: store.KindUnavailable, Reason: reasonUndecided,
			Err: fmt.Errorf("node %s was seen at %s a moment ago and is not considered down yet", row.GetName(), row.GetAddr()),
		}
	}
	return ctx.Err()
}

func duplicateError(name, addr string) error {
	return &store.Error{
		Op: "start node", Kind: store.KindConflict, Reason: reasonDuplicate,
		Err:  fmt.Errorf("node %s is already running at %s: this is a copy of it", name, addr),
		Hint: "to add a node, join under a new name with a new directory and other disks; to move the node, stop it first",
	}
}

// superseded reports whether the root group is known to name another incarnation of a node.
func (g *identityGuard) superseded(ctx context.Context, id placement.NodeID, incarnation string) bool {
	differs := func() bool {
		row := g.root.View().Node(id)
		theirs, err := hex.DecodeString(incarnation)
		return err == nil && row != nil && !bytes.Equal(row.Incarnation, theirs)
	}
	ctx, cancel := context.WithTimeout(ctx, presenceTimeout)
	defer cancel()
	return differs() && g.root.Sync(ctx) == nil && differs()
}
