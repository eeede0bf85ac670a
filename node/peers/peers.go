// Package peers is [store.Peers] over the fabric: calls between the processes in
// which a service runs.
//
// A process is named NODE.WRITER, by the number of its node and the writer number
// that the root gave it at its start. Writer numbers are never used again, so a
// name means one process for ever. A node runs one process at a time; whoever
// calls an earlier one of it is told by the present one that it is gone. A node
// that does not answer proves nothing, whatever its operating system says. NODE.0
// is whichever process the node runs: the root's numbers begin at 1.
//
// Bodies are passed on as they are: nothing is copied here.
package peers

import (
	"context"
	"encoding/binary"
	"strconv"
	"strings"
	"sync"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Peers is one process's end. Its methods may be called concurrently.
type Peers struct {
	// Suspected reports whether the cluster considers a node suspect or down. It may be nil.
	Suspected func(placement.NodeID) bool
	// Informed reports whether the answers of Suspected are up to date. It may be nil.
	Informed func() bool

	fabric fabric.Fabric
	writer uint32
	self   string
	nodes  func() []placement.NodeID

	mu       sync.RWMutex
	handlers map[store.Kind]store.PeerHandler
}

var _ store.Peers = (*Peers)(nil)

// New makes the process with this writer number reachable. nodes returns those of
// the cluster.
func New(f fabric.Fabric, writer uint32, nodes func() []placement.NodeID) *Peers {
	p := &Peers{
		fabric: f, writer: writer, self: nameOf(f.Self(), writer), nodes: nodes,
		handlers: map[store.Kind]store.PeerHandler{},
	}
	rpc.PeersDeliver.Handle(f, p.serve)
	return p
}

func nameOf(n placement.NodeID, writer uint32) string {
	return strconv.FormatUint(uint64(n), 10) + "." + strconv.FormatUint(uint64(writer), 10)
}

func parseName(s string) (placement.NodeID, uint32, error) {
	node, writer, _ := strings.Cut(s, ".")
	n, err1 := strconv.ParseUint(node, 10, 32)
	w, err2 := strconv.ParseUint(writer, 10, 32)
	if err1 != nil || err2 != nil {
		return 0, 0, &store.Error{Op: "call", Kind: store.KindInvalid, Resource: strconv.Quote(s), Hint: "a process is named NODE.NUMBER"}
	}
	return placement.NodeID(n), uint32(w), nil
}

// NodeOf returns the node of a process; ok is false if the name is not one of this package.
func NodeOf(process string) (n placement.NodeID, ok bool) {
	n, _, err := parseName(process)
	return n, err == nil
}

// Self implements [store.Peers].
func (p *Peers) Self() string { return p.self }

// anyProcess is the writer number of no process. Whoever runs answers to it.
const anyProcess = 0

// Everyone implements [store.Peers].
func (p *Peers) Everyone() (names []string) {
	for _, id := range p.nodes() {
		names = append(names, nameOf(id, anyProcess))
	}
	return names
}

// Silent reports whether the cluster has not heard from the node of a process for seconds.
func (p *Peers) Silent(process string) bool {
	node, _, err := parseName(process)
	return err == nil && p.Suspected != nil && p.Suspected(node)
}

// Current reports whether the answers of [Peers.Silent] are up to date.
func (p *Peers) Current() bool { return p.Informed != nil && p.Informed() }

// Serve implements [store.Peers].
func (p *Peers) Serve(k store.Kind, h store.PeerHandler) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.handlers[k] = h
}

// header is in front of the service's own head: u32 writer number of the process
// that is called | u32 that of the caller | u8 kind.
const header = 9

// Call implements [store.Peers].
func (p *Peers) Call(ctx context.Context, to string, k store.Kind, head []byte, body ...[]byte) (*store.PeerMessage, error) {
	node, writer, err := parseName(to)
	if err != nil {
		return nil, err
	}
	all := make([]byte, header, header+len(head))
	binary.BigEndian.PutUint32(all, writer)
	binary.BigEndian.PutUint32(all[4:], p.writer)
	all[8] = byte(k)
	reply, err := rpc.PeersDeliver.Call(ctx, p.fabric, node, &fabric.Message{Head: append(all, head...), Body: body})
	if err != nil {
		return nil, err
	}
	out := &store.PeerMessage{Head: reply.Head}
	if len(reply.Body) > 0 {
		out.Body = store.NewBytes(reply.Body, reply.Release)
	} else {
		reply.Release()
	}
	return out, nil
}

// serve passes a call on if it is for this process.
func (p *Peers) serve(ctx context.Context, from fabric.Peer, req *fabric.Message) (*fabric.Message, error) {
	if len(req.Head) < header {
		return nil, store.Errorf(store.KindInvalid, "call", "a head of %d bytes", len(req.Head))
	}
	to, caller, kind := binary.BigEndian.Uint32(req.Head), binary.BigEndian.Uint32(req.Head[4:]), store.Kind(req.Head[8])
	if to != p.writer && to != anyProcess {
		return nil, p.notHere(to)
	}
	p.mu.RLock()
	h := p.handlers[kind]
	p.mu.RUnlock()
	if h == nil {
		return nil, &store.Error{Op: "call", Kind: store.KindUnavailable, Resource: p.self, Hint: "the process is starting, or does not run the service"}
	}
	in := &store.PeerMessage{Head: req.Head[header:]}
	if len(req.Body) > 0 {
		in.Body = store.NewBytes(req.Body, nil)
	}
	reply, err := h(ctx, nameOf(from.Node, caller), in)
	if err != nil {
		return nil, err
	}
	out := &fabric.Message{Head: reply.Head, OnFree: reply.Release}
	if reply.Body != nil {
		out.Body = reply.Body.Parts()
	}
	return out, nil
}

// notHere refuses a call for another process of this node. One with a smaller
// number came before this one and has ended; a greater number is that of a process
// which follows, and this one is about to end itself.
func (p *Peers) notHere(writer uint32) error {
	e := &store.Error{Op: "call", Kind: store.KindUnavailable, Resource: nameOf(p.fabric.Self(), writer)}
	if writer < p.writer {
		e.Reason = store.ReasonGone
	}
	return e
}
