package meta

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/node/leader"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// maxHeld is how long a leader holds a request for a range that does not serve. Then its sender
// looks at the map again.
const maxHeld = 100 * time.Millisecond

// gate wakes held requests when a range changes its state or a pause ends.
type gate struct {
	changed bool // by a command whose effect is not visible yet; of the FSM goroutine

	mu     sync.Mutex
	opened chan struct{} // nil: nobody waits
}

func (g *gate) next() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.opened == nil {
		g.opened = make(chan struct{})
	}
	return g.opened
}

func (g *gate) publish() {
	if !g.changed {
		return
	}
	g.changed = false
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.opened != nil {
		close(g.opened)
		g.opened = nil
	}
}

// admit holds a request while its range is being handed over, which keeps its retries out of the
// log. It decides nothing: the state machine checks again. It returns the range, or nil.
func (g *replica) admit(ctx context.Context, ns store.NS, key []byte, writes bool) (*rangeRow, error) {
	var opened <-chan struct{}
	var timeout <-chan time.Time
	for {
		r := g.mirror.of(ns).find(key)
		if r == nil || !g.IsLeader() || r.state == serving && !(writes && g.pause.Load() != nil && g.paused(r, g.Now())) {
			return r, nil
		}
		if opened == nil { // listen first, then look again
			opened = g.gate.next()
			continue
		}
		if timeout == nil {
			timeout = time.After(maxHeld)
		}
		select {
		case <-opened:
			opened = nil
			continue
		case <-timeout:
		case <-ctx.Done():
		}
		return nil, moved(leader.ReasonAgain, "the range of key %q is moving to another metadata group, or is paused", key)
	}
}

// admit is [replica.admit] for a query. It returns the range if that may be read although it does not
// serve, so that reads go on when a move is stuck for lack of a quorum.
func (q *question) admit(ctx context.Context) (*rangeRow, error) {
	ns := store.NS(q.Ns)
	if r := q.group.mirror.of(ns).find(q.Key); q.hasArrived(r) {
		return r, nil
	}
	_, err := q.group.admit(ctx, ns, q.Key, false)
	r := q.group.mirror.of(ns).find(q.Key)
	if r == nil || r.state != frozen || q.root == nil {
		return nil, err
	}
	if q.hasNotLeft(ctx, r) {
		return r, nil
	}
	return nil, moved(leader.ReasonAgain, "the range of key %q is moving to another metadata group", q.Key)
}

// hasArrived reports whether r was received and the sender's map has the commit of its move.
// Nobody else serves the range since.
func (q *question) hasArrived(r *rangeRow) bool {
	return r != nil && r.state == received && q.Gen > r.move
}

// hasNotLeft reports whether r is frozen for a move that the root has not committed. The target
// cannot have taken a write then.
func (q *question) hasNotLeft(ctx context.Context, r *rangeRow) bool {
	if r == nil || r.state != frozen || q.root == nil {
		return false
	}
	d, err := q.root.Directory(ctx, r.ns, uint32(q.group.ID()))
	return err == nil && slices.ContainsFunc(d.Ranges, func(x *pb.RangeRow) bool { return x.Gen == r.move && x.To != 0 })
}
