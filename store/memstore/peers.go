package memstore

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/cairn-storage/cairn/store"
)

// Peers connects processes in memory. Tests start them, kill them and make them
// hang; what one of them says to another is lost as it would be on a network.
// Each hook that is set runs inside the call it is named after and may block; an
// error it returns is the call's. Set the hooks before the first call.
type Peers struct {
	// BeforeCall runs first: its error means that nothing arrived.
	BeforeCall func(ctx context.Context, from, to string) error
	// AfterCall runs when the handler has answered: its error loses the reply.
	AfterCall func(ctx context.Context, from, to string) error

	mu struct {
		sync.Mutex
		processes map[string]*Process // all there ever were, by name
		started   map[string]int      // how many of each node
	}
}

// NewPeers returns a network without processes.
func NewPeers() *Peers {
	n := &Peers{}
	n.mu.processes, n.mu.started = map[string]*Process{}, map[string]int{}
	return n
}

// Start begins a process on a node. The one that ran there before, if any, has
// ended, and calls to it now say that it is gone.
func (n *Peers) Start(node string) *Process {
	n.mu.Lock()
	defer n.mu.Unlock()
	if before := n.mu.processes[processName(node, n.mu.started[node])]; before != nil {
		before.Kill()
	}
	n.mu.started[node]++
	p := &Process{net: n, node: node, name: processName(node, n.mu.started[node])}
	p.life, p.end = context.WithCancel(context.Background())
	p.mu.handlers = map[store.Kind]store.PeerHandler{}
	n.mu.processes[p.name] = p
	return p
}

func processName(node string, start int) string { return fmt.Sprintf("%s.%d", node, start) }

// find returns the process of a name; gone tells that another has replaced it.
func (n *Peers) find(name string) (p *Process, gone bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if node, any := strings.CutSuffix(name, ".0"); any {
		name = processName(node, n.mu.started[node])
	}
	p = n.mu.processes[name]
	return p, p == nil || processName(p.node, n.mu.started[p.node]) != name
}

// Process is a process on a network of [Peers], and its [store.Peers].
type Process struct {
	net  *Peers
	node string
	name string
	life context.Context // ends with the process
	end  context.CancelFunc

	mu struct {
		sync.Mutex
		handlers map[store.Kind]store.PeerHandler
		hung     chan struct{} // closed when it goes on; nil while it runs
	}
}

var _ store.Peers = (*Process)(nil)

// Self implements [store.Peers].
func (p *Process) Self() string { return p.name }

// Everyone implements [store.Peers].
func (p *Process) Everyone() (names []string) {
	p.net.mu.Lock()
	defer p.net.mu.Unlock()
	for node := range p.net.mu.started {
		names = append(names, processName(node, 0))
	}
	return names
}

// Serve implements [store.Peers].
func (p *Process) Serve(k store.Kind, h store.PeerHandler) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mu.handlers[k] = h
}

// Kill ends the process as kill -9 does. Nobody can tell it from one that is cut
// off until the node starts another.
func (p *Process) Kill() { p.end() }

// Hang stops the process as SIGSTOP does: nothing it says is heard, and what is
// said to it waits. A test must hold up the rest of what the process does with
// [Process.Running].
func (p *Process) Hang() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mu.hung == nil {
		p.mu.hung = make(chan struct{})
	}
}

// Resume lets the process go on. Requests whose callers have given up meanwhile
// arrive now, as those in a socket's buffer do.
func (p *Process) Resume() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mu.hung != nil {
		close(p.mu.hung)
		p.mu.hung = nil
	}
}

// Running waits while the process hangs. It fails when ctx or the process ends.
func (p *Process) Running(ctx context.Context) error {
	for {
		p.mu.Lock()
		hung := p.mu.hung
		p.mu.Unlock()
		switch {
		case p.life.Err() != nil:
			return store.Errorf(store.KindUnavailable, "run", "process %s was killed", p.name)
		case hung == nil:
			return ctx.Err()
		}
		select {
		case <-hung:
		case <-ctx.Done():
			return ctx.Err()
		case <-p.life.Done():
		}
	}
}

// Call implements [store.Peers].
func (p *Process) Call(ctx context.Context, to string, k store.Kind, head []byte, body ...[]byte) (*store.PeerMessage, error) {
	if err := p.Running(ctx); err != nil {
		return nil, err
	}
	if f := p.net.BeforeCall; f != nil {
		if err := f(ctx, p.name, to); err != nil {
			return nil, err
		}
	}
	peer, gone := p.net.find(to)
	switch {
	case gone:
		return nil, &store.Error{Op: "call", Kind: store.KindUnavailable, Reason: store.ReasonGone, Resource: to}
	case peer.life.Err() != nil:
		return nil, &store.Error{Op: "call", Kind: store.KindUnavailable, Resource: to}
	}
	reply, err := peer.serve(ctx, p.name, k, head, body)
	if f := p.net.AfterCall; f != nil && err == nil {
		err = f(ctx, p.name, to)
	}
	if err == nil {
		err = p.Running(ctx)
	}
	if err != nil {
		reply.Release()
		return nil, err
	}
	return reply, nil
}

// answer is what a handler returned.
type answer struct {
	reply *store.PeerMessage
	err   error
}

// serve runs the handler on a copy of the request: it may go on when the caller has
// given up, as on the other side of a network.
func (p *Process) serve(ctx context.Context, from string, k store.Kind, head []byte, body [][]byte) (*store.PeerMessage, error) {
	req := &store.PeerMessage{Head: bytes.Clone(head)}
	if len(body) > 0 {
		req.Body = store.NewBytes([][]byte{bytes.Join(body, nil)}, nil)
	}
	answers := make(chan answer)
	go func() {
		reply, err := p.handle(ctx, from, k, req)
		select {
		case answers <- answer{reply, err}:
		case <-ctx.Done():
			reply.Release()
		case <-p.life.Done():
			reply.Release()
		}
	}()
	select {
	case a := <-answers:
		return a.reply, a.err
	case <-ctx.Done():
	case <-p.life.Done():
	}
	return nil, p.brokenOff(ctx)
}

// handle runs the handler when the process runs. It is told that the caller gives
// up, unless that was before the request could arrive.
func (p *Process) handle(ctx context.Context, from string, k store.Kind, req *store.PeerMessage) (*store.PeerMessage, error) {
	if err := p.Running(p.life); err != nil {
		return nil, err
	}
	inside, cancel := context.WithCancel(p.life)
	defer cancel()
	if ctx.Err() == nil {
		defer context.AfterFunc(ctx, cancel)()
	}
	p.mu.Lock()
	h := p.mu.handlers[k]
	p.mu.Unlock()
	if h == nil {
		return nil, store.Errorf(store.KindUnavailable, "call", "%s does not serve that", p.name)
	}
	reply, err := h(inside, from, req)
	if err == nil {
		err = p.Running(p.life)
	}
	if err != nil {
		reply.Release()
		return nil, store.DecodeError(store.AppendError(nil, err)) // as it is on the wire
	}
	return reply, nil
}

// brokenOff is the error of a call whose outcome is unknown.
func (p *Process) brokenOff(ctx context.Context) error {
	err := ctx.Err()
	if err == nil {
		err = context.DeadlineExceeded // what a broken connection looks like
	}
	return &store.Error{Op: "call", Kind: store.KindOf(err), Resource: p.name, Err: err}
}
