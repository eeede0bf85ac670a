package route

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Router is a [fabric.Fabric] that sends each call the way that works.
type Router struct {
	fabric.Fabric
	removed func(placement.NodeID) bool
	doubts  chan struct{} // a link has become doubtful

	mu       sync.RWMutex
	links    map[placement.NodeID]*link // to the peers that were called
	handlers map[fabric.Method]fabric.Handler
}

// link is the state of the way to one peer.
type link struct {
	fault    atomic.Pointer[Fault] // nil: it works, or nothing passes
	works    atomic.Bool           // the last probe passed, by any way
	away     atomic.Bool           // see [Router.Away]
	doubtful atomic.Bool           // a call got no reply since the last check began
	checking atomic.Bool
}

// Fault describes a link that fails its probes, to a peer that is running.
type Fault struct {
	Peer      placement.NodeID
	Via       placement.NodeID // that passes the calls on; 0: none can
	SmallPass bool             // only large packets are lost
	Closed    bool             // calls fail at once
	Since     time.Time

	passes int // probes in a row that have passed
}

// New returns a router that uses direct. Removed nodes are neither probed nor used.
// Call [Router.ServeRelays] and [Router.Run].
func New(direct fabric.Fabric, removed func(placement.NodeID) bool) *Router {
	r := &Router{
		Fabric: direct, removed: removed, doubts: make(chan struct{}, 1),
		links: map[placement.NodeID]*link{}, handlers: map[fabric.Method]fabric.Handler{},
	}
	rpc.RoutePing.Handle(direct, r.servePing)
	rpc.RouteProbe.Handle(r, func(context.Context, fabric.Peer, []byte) ([]byte, error) { return probePayload, nil })
	return r
}

// Handle implements [fabric.Fabric]. The handler also gets the calls that a peer passes on.
func (r *Router) Handle(m fabric.Method, h fabric.Handler) {
	r.Fabric.Handle(m, h)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.handlers[m] = h
}

// Call implements [fabric.Fabric].
func (r *Router) Call(ctx context.Context, to placement.NodeID, m fabric.Method, req *fabric.Message) (reply *fabric.Message, err error) {
	if to == r.Self() || to == 0 { // 0 is no node, and must not count as a peer
		return r.Fabric.Call(ctx, to, m, req)
	}
	l := r.link(to)
	switch fault := l.fault.Load(); {
	case fault != nil && fault.Closed:
		return nil, fabric.Unreachable(to, "large packets do not pass")
	case fault != nil && fault.Via != 0:
		reply, err = r.callVia(ctx, fault.Via, to, m, req)
	default:
		reply, err = r.Fabric.Call(ctx, to, m, req)
	}
	unanswered := store.Is(err, store.KindUnavailable) || store.Is(err, store.KindTimeout)
	if unanswered && !l.doubtful.Swap(true) {
		select {
		case r.doubts <- struct{}{}:
		default:
		}
	}
	return reply, err
}

func (r *Router) link(to placement.NodeID) *link {
	r.mu.RLock()
	l := r.links[to]
	r.mu.RUnlock()
	if l != nil {
		return l
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.links[to] == nil {
		r.links[to] = &link{}
	}
	return r.links[to]
}

// peers returns the members of the cluster that were called, in order.
func (r *Router) peers() []placement.NodeID {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.links)), r.removed)
}

// Away reports whether a peer is out of this node's reach, and may be serving without it: nothing
// comes back from its host, or it says that it has a majority. Small calls may still pass.
func (r *Router) Away(peer placement.NodeID) bool {
	return peer != r.Self() && r.link(peer).away.Load()
}

// hasMajority reports whether this node and the peers that its probes reach are most of the nodes.
func (r *Router) hasMajority() bool {
	peers := r.peers()
	reached := 1
	for _, peer := range peers {
		if r.link(peer).works.Load() {
			reached++
		}
	}
	return 2*reached > len(peers)+1
}

// Faults returns the faults of the node's links.
func (r *Router) Faults() (faults []Fault) {
	for _, peer := range r.peers() {
		fault := r.link(peer).fault.Load()
		if fault != nil {
			faults = append(faults, *fault)
		}
	}
	return faults
}
