// Package rpc has a typed client and server for every call between nodes. `make generate` derives
// one [Method] from each method of the services in proto/:
//
//	rpc.DataDigest.Handle(f, s.digest)
//	reply, err := rpc.DataDigest.Call(ctx, f, node, &pb.DigestRequest{Disk: 7})
//
// The package keeps no state and never retries. Errors are those of package fabric, and in addition
// [store.KindInvalid] for a malformed request and [store.KindInternal] for a malformed reply.
package rpc

import (
	"context"
	"crypto/tls"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Method is a call with requests of type Q and replies of type R.
type Method[Q, R any] struct {
	Number fabric.Method

	name        string
	plainStream bool
	request     codec[Q]
	reply       codec[R]
}

// FrameMethod is a call whose service encodes both frames itself.
type FrameMethod = Method[*fabric.Message, *fabric.Message]

// Call sends a request to a node and waits for the reply, which is zero after an error. The caller
// releases a reply that is a [Bulk] or a [fabric.Message].
func (m *Method[Q, R]) Call(ctx context.Context, f fabric.Fabric, to placement.NodeID, request Q) (R, error) {
	return m.exchange(request, to, func(out *fabric.Message) (*fabric.Message, error) {
		return f.Call(ctx, to, m.Number, out)
	})
}

// CallAddr is [Method.Call] to an address, on a connection of its own.
func (m *Method[Q, R]) CallAddr(ctx context.Context, addr string, config *tls.Config, request Q) (R, error) {
	return m.exchange(request, 0, func(out *fabric.Message) (*fabric.Message, error) {
		return fabric.CallOpen(ctx, addr, config, m.Number, out)
	})
}

func (m *Method[Q, R]) exchange(request Q, to placement.NodeID, send func(*fabric.Message) (*fabric.Message, error)) (R, error) {
	var none R
	out, err := m.request.encode(request)
	if err != nil {
		return none, store.Errorf(store.KindInvalid, m.name, "%w", err)
	}
	out.PlainStream = m.plainStream
	in, err := send(out)
	if err != nil {
		return none, err
	}
	reply, err := m.reply.decode(in)
	if err != nil {
		in.Release()
		return none, store.Errorf(store.KindInternal, m.name, "a malformed reply from node %d: %w", to, err)
	}
	if !m.reply.keepsBody {
		in.Release()
	}
	return reply, nil
}

// Handle registers the function that serves the call. The body of a request is valid until serve
// returns, and the fabric releases that of the reply.
func (m *Method[Q, R]) Handle(f fabric.Fabric, serve func(context.Context, fabric.Peer, Q) (R, error)) {
	f.Handle(m.Number, m.handler(serve))
}

// HandleOpen is [Method.Handle] for callers with or without a certificate. It does nothing on a
// fabric that has no listener.
func (m *Method[Q, R]) HandleOpen(f fabric.Fabric, serve func(context.Context, fabric.Peer, Q) (R, error)) {
	if open, ok := f.(openFabric); ok {
		open.HandleOpen(m.Number, m.handler(serve))
	}
}

type openFabric interface {
	HandleOpen(fabric.Method, fabric.Handler)
}

func (m *Method[Q, R]) handler(serve func(context.Context, fabric.Peer, Q) (R, error)) fabric.Handler {
	return func(ctx context.Context, from fabric.Peer, in *fabric.Message) (*fabric.Message, error) {
		request, err := m.DecodeRequest(in)
		if err != nil {
			return nil, err
		}
		reply, err := serve(ctx, from, request)
		if err != nil {
			return nil, err
		}
		return m.reply.encode(reply)
	}
}

// DecodeRequest reads a request as its handler would get it.
func (m *Method[Q, R]) DecodeRequest(in *fabric.Message) (Q, error) {
	request, err := m.request.decode(in)
	if err != nil {
		return request, store.Errorf(store.KindInvalid, m.name, "a malformed request: %w", err)
	}
	return request, nil
}
