package local

import (
	"context"
	"crypto/rand"
	"sync"

	"github.com/cairn-storage/cairn/store"
)

// Peers connects what the services of this process run of themselves to each
// other. There is one of each: a cell is one process, and a service here lives on
// whatever happens to the nodes. So every name but its own is that of a process
// that has ended.
func (c *Cell) Peers() store.Peers { return c.peers }

type alone struct {
	name string

	mu       sync.RWMutex
	handlers map[store.Kind]store.PeerHandler
}

func newAlone() *alone {
	return &alone{name: "cell-" + rand.Text()[:16], handlers: map[store.Kind]store.PeerHandler{}}
}

func (a *alone) Self() string { return a.name }

func (a *alone) Everyone() []string { return []string{a.name} }

func (a *alone) Serve(k store.Kind, h store.PeerHandler) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.handlers[k] = h
}

func (a *alone) Call(ctx context.Context, to string, k store.Kind, head []byte, body ...[]byte) (*store.PeerMessage, error) {
	if to != a.name {
		return nil, &store.Error{Op: "call", Kind: store.KindUnavailable, Reason: store.ReasonGone, Resource: to}
	}
	a.mu.RLock()
	h := a.handlers[k]
	a.mu.RUnlock()
	if h == nil {
		return nil, &store.Error{Op: "call", Kind: store.KindUnavailable, Resource: to, Hint: "the service is not running"}
	}
	req := &store.PeerMessage{Head: head}
	if len(body) > 0 {
		req.Body = store.NewBytes(body, nil)
	}
	return h(ctx, a.name, req)
}
