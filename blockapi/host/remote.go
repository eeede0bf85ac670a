package host

import (
	"context"
	"encoding/json"
	"sync/atomic"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// remote is a volume that another process owns: the way there, until a request
// fails on it or the owner falls silent. Each has a session of its own; see
// callers.
type remote struct {
	place   *place
	owner   string
	address address

	waiting atomic.Int64    // requests without an answer
	watched atomic.Bool     // watch runs; it does while there are any
	life    context.Context // of requests; ends when the owner is given up
	end     context.CancelFunc

	forwarded forwarded
}

// state is what a process says of a volume.
type state struct {
	Epoch   uint64  `json:"epoch"` // 0: it does not serve it
	Busy    bool    `json:"busy"`  // it is opening or closing it
	Size    int64   `json:"size"`
	Balance float64 `json:"balance"` // of its credits
	Format  uint8   `json:"format"`  // the newest of heads that it reads
	Stuck   bool    `json:"stuck"`   // it gets nowhere, and seems to be cut off from rows or journal
}

// ask asks a process whether it serves a volume.
func (h *Host) ask(ctx context.Context, owner string, id catalog.VolumeID) (*state, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	st := &state{}
	return st, h.query(ctx, owner, id, opState, st)
}

// query asks a process what it knows of a volume. The result may be nil.
func (h *Host) query(ctx context.Context, process string, id catalog.VolumeID, o op, result any) error {
	q := request{op: o}
	reply, err := h.peers.Call(ctx, process, store.KindBlock, q.head(&address{id: id}))
	if err != nil {
		return err
	}
	defer reply.Release()
	if err := q.take(reply); err != nil {
		return err
	}
	if result != nil && json.Unmarshal(q.result, result) != nil {
		return malformed("answer")
	}
	return nil
}

// serveFrom makes the owner's process the site.
func (p *place) serveFrom(owner string, st *state) *site {
	r := &remote{place: p, owner: owner, address: address{p.id, st.Epoch, p.host.sessions.Add(1), st.Format}}
	r.life, r.end = context.WithCancel(context.Background())
	p.learn(st)
	return &site{remote: r}
}

// learn keeps what an owner says of the volume.
func (p *place) learn(st *state) {
	p.grow(st.Size)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mu.balance, p.mu.limit = st.Balance, nil
}

// do sends a request. Unless the owner has answered it, nobody knows whether it
// was carried out, and it must be sent again.
func (r *remote) do(ctx context.Context, q *request) error {
	if q.op == opRead || q.op == opWrite {
		r.forwarded.sent.Add(1)
	}
	r.waiting.Add(1)
	defer r.waiting.Add(-1)
	if !r.watched.Load() && r.watched.CompareAndSwap(false, true) && !r.place.host.start(r.watch) {
		return errStopped
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.life, cancel)()
	var reply *store.PeerMessage
	var err error
	switch {
	case q.op == opWrite:
		reply, err = r.call(ctx, q, q.p)
	case q.arg != nil:
		reply, err = r.call(ctx, q, q.arg)
	default:
		reply, err = r.call(ctx, q)
	}
	if err != nil {
		return r.failed(q, err)
	}
	defer reply.Release()
	return q.take(reply)
}

// holds asks whether the owner still serves the volume. It may have grown since
// somebody here asked last, or have been given up.
func (r *remote) holds(ctx context.Context, s *site) bool {
	st, err := r.place.host.ask(ctx, r.owner, r.place.id)
	if err != nil || st.Epoch != r.address.epoch {
		r.place.site.CompareAndSwap(s, nil)
		return false
	}
	r.place.learn(st)
	return true
}

func (r *remote) call(ctx context.Context, q *request, body ...[]byte) (*store.PeerMessage, error) {
	return r.place.host.peers.Call(ctx, r.owner, store.KindBlock, q.head(&r.address), body...)
}

// failed tells errors of the way from those that would come again.
func (r *remote) failed(q *request, err error) error {
	if store.ReasonOf(err) == reasonReleased && q.op.data() {
		r.place.release()
		return errReleased
	}
	switch store.KindOf(err) {
	case store.KindUnavailable, store.KindTimeout:
		r.place.silence.long(r.owner, err)
		return errElsewhere
	case store.KindCanceled:
		return errElsewhere
	}
	return err
}

// watch asks the owner for a sign of life while requests wait for it. How long they
// take says nothing: the volume's performance may hold them up.
func (r *remote) watch() {
	for range retry.Ticks(r.place.host.life, askTimeout) {
		if r.waiting.Load() == 0 {
			// Whoever comes now either sees that nobody watches, or is seen.
			r.watched.Store(false)
			if r.waiting.Load() == 0 || !r.watched.CompareAndSwap(false, true) {
				return
			}
		}
		if !r.lives() {
			break
		}
	}
	r.end()
}

// lives reports whether the owner answers, or has not been silent for long.
func (r *remote) lives() bool {
	p := r.place
	st, err := p.ask(r.owner)
	if err == nil {
		p.silence.end()
		p.learn(st)
		return true
	}
	return store.ReasonOf(err) != store.ReasonGone && !p.silence.long(r.owner, err)
}
