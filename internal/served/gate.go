package served

import (
	"context"
	"sync"

	"github.com/cairn-storage/cairn/store"
)

// ErrShut is why a gate ends a connection.
var ErrShut = store.Errorf(store.KindUnavailable, "serve", "this node is cut off from the others")

// Gate ends the lasting connections of clients while their node cannot serve, so that they go to
// another. The zero value and nil are open.
type Gate struct {
	mu   sync.Mutex
	open context.Context // done while the gate is shut
	shut context.CancelFunc
}

func (g *Gate) reopenLocked() { g.open, g.shut = context.WithCancel(context.Background()) }

// Set opens or shuts the gate.
func (g *Gate) Set(open bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.open == nil || open && g.open.Err() != nil {
		g.reopenLocked()
	}
	if !open {
		g.shut()
	}
}

// Guard has hangUp called, on a goroutine of its own, as soon as the gate is shut. Call release when
// the connection has ended.
func (g *Gate) Guard(hangUp func()) (release func() bool) {
	if g == nil {
		return func() bool { return true }
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.open == nil {
		g.reopenLocked()
	}
	return context.AfterFunc(g.open, hangUp)
}
