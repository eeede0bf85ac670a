// Package bells lets queries wait for commands, for every host of machines (see [store.Waiter]):
// the reply that says nothing is held back until a command rings, and the query is read anew then.
//
// A query listens before it reads. So a command that it has not seen rings for it, whenever that is
// applied. While it waits it holds no snapshot, and costs a goroutine and a timer. A command that
// nobody waits for costs a look into a map, and one that rings nothing costs nothing.
package bells

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// Bell is a bell of a namespace.
type Bell struct {
	NS     store.NS
	Number store.Bell
}

// Bells are those that queries listen for. The zero value is ready; its methods may be called
// concurrently.
type Bells struct {
	mu    sync.Mutex
	heard map[Bell]*listeners
}

// listeners wait for the same bell.
type listeners struct {
	count int
	rung  chan struct{} // closed by the first ringing
}

// Ring has the queries read again that wait for a bell. What they are to see must be visible.
func (b *Bells) Ring(rung []Bell) {
	if len(rung) == 0 {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, at := range rung {
		if l := b.heard[at]; l != nil {
			close(l.rung)
			delete(b.heard, at)
		}
	}
}

// RingAll has all queries read again that wait.
func (b *Bells) RingAll() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, l := range b.heard {
		close(l.rung)
	}
	clear(b.heard)
}

// Answer returns what read returns. If that is empty it waits for the bell and reads again, or
// returns it when patience is over.
func (b *Bells) Answer(ctx context.Context, at Bell, patience time.Duration, read func() ([]byte, error)) ([]byte, error) {
	l := b.listen(at)
	defer b.leave(at, l)
	reply, err := read()
	if err != nil || len(reply) > 0 {
		return reply, err
	}
	t := time.NewTimer(patience)
	defer t.Stop()
	select {
	case <-l.rung:
		return read()
	case <-t.C:
		return reply, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (b *Bells) listen(at Bell) *listeners {
	b.mu.Lock()
	defer b.mu.Unlock()
	l := b.heard[at]
	if l == nil {
		l = &listeners{rung: make(chan struct{})}
		if b.heard == nil {
			b.heard = make(map[Bell]*listeners)
		}
		b.heard[at] = l
	}
	l.count++
	return l
}

func (b *Bells) leave(at Bell, l *listeners) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if l.count--; l.count == 0 && b.heard[at] == l {
		delete(b.heard, at)
	}
}
