package route

import (
	"context"
	"encoding/binary"
	"errors"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// envelope precedes the head of a call that passes through a peer.
type envelope struct {
	Origin, Target placement.NodeID
	Method         fabric.Method
}

// The first byte of the reply to a relayed call. The call's own error travels in a reply, so that a
// failure of the peer is never taken for the target's.
const (
	answered = 0
	failed   = 1
)

// ServeRelays passes on the calls of the peers that guarded admits.
func (r *Router) ServeRelays(guarded fabric.Fabric) {
	rpc.RouteRelay.Handle(guarded, r.serveRelay)
	rpc.RouteRelayControl.Handle(guarded, r.serveRelay)
}

func (r *Router) callVia(ctx context.Context, via, to placement.NodeID, m fabric.Method, req *fabric.Message) (*fabric.Message, error) {
	head, err := binary.Append(nil, binary.BigEndian, envelope{Origin: r.Self(), Target: to, Method: m})
	if err != nil {
		return nil, err
	}
	return r.hop(ctx, via, to, m, &fabric.Message{Head: append(head, req.Head...), Body: req.Body})
}

// hop sends a call in its envelope to the next node, and unpacks the outcome.
func (r *Router) hop(ctx context.Context, next, target placement.NodeID, m fabric.Method, req *fabric.Message) (*fabric.Message, error) {
	method := rpc.RouteRelay
	if m.Control() {
		method = rpc.RouteRelayControl
	}
	reply, err := method.Call(ctx, r.Fabric, next, req)
	switch {
	case err != nil && next == target:
		return nil, err
	case err != nil:
		return nil, fabric.Failed(target, store.KindOf(err), errors.New("the node in between did not pass the call on"))
	case len(reply.Head) == 0:
		reply.Release()
		return nil, store.Errorf(store.KindInternal, "call", "an empty reply from node %d", next)
	case reply.Head[0] == failed:
		defer reply.Release()
		return nil, store.DecodeError(reply.Head[1:])
	}
	reply.Head = reply.Head[1:]
	return reply, nil
}

func (r *Router) serveRelay(ctx context.Context, from fabric.Peer, req *fabric.Message) (*fabric.Message, error) {
	var e envelope
	n, err := binary.Decode(req.Head, binary.BigEndian, &e)
	var reply *fabric.Message
	switch {
	case err != nil:
		return nil, store.Errorf(store.KindInvalid, "pass a call on", "%w", err)
	case e.Target == r.Self():
		reply, err = r.deliver(ctx, e, &fabric.Message{Head: req.Head[n:], Body: req.Body})
	case e.Origin != from.Node:
		return nil, store.Errorf(store.KindInvalid, "pass a call on", "it has passed through a node already")
	default:
		reply, err = r.hop(ctx, e.Target, e.Target, e.Method, &fabric.Message{Head: req.Head, Body: req.Body})
	}
	if err != nil {
		return &fabric.Message{Head: store.AppendError([]byte{failed}, err)}, nil
	}
	return &fabric.Message{Head: append([]byte{answered}, reply.Head...), Body: reply.Body, OnFree: reply.Release}, nil
}

// deliver runs a call that has reached its target.
func (r *Router) deliver(ctx context.Context, e envelope, req *fabric.Message) (*fabric.Message, error) {
	r.mu.RLock()
	h := r.handlers[e.Method]
	r.mu.RUnlock()
	if h == nil {
		return nil, fabric.NoHandler(r.Self(), e.Method)
	}
	return h(ctx, fabric.Peer{Node: e.Origin}, req)
}
