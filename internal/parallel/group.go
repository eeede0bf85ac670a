package parallel

import "sync"

// Group is a [sync.WaitGroup] to which work may be added during Wait, where a WaitGroup can panic.
// It is for components whose callers start work that may overlap Close. Work that starts after
// Wait has returned is not waited for, so cancel its context first.
type Group struct {
	mu      sync.Mutex
	running int
	idle    chan struct{} // closed when running drops to 0; nil if nobody waits
}

// Go calls f on a new goroutine.
func (g *Group) Go(f func()) {
	g.Begin()
	go func() {
		defer g.Done()
		f()
	}()
}

// Begin counts work on the caller's goroutine, until [Group.Done].
func (g *Group) Begin() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.running++
}

// Done ends the work that [Group.Begin] counted.
func (g *Group) Done() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.running--
	if g.running == 0 && g.idle != nil {
		close(g.idle)
		g.idle = nil
	}
}

// Wait returns after the first moment at which no work runs.
func (g *Group) Wait() {
	g.mu.Lock()
	if g.running > 0 && g.idle == nil {
		g.idle = make(chan struct{})
	}
	idle := g.idle
	g.mu.Unlock()
	if idle != nil {
		<-idle
	}
}
