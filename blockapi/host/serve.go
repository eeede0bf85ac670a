package host

import (
	"bytes"
	"context"
	"encoding/json"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// serve answers the requests of other processes to volumes that this one owns.
func (h *Host) serve(ctx context.Context, from string, m *store.PeerMessage) (*store.PeerMessage, error) {
	a, q, err := parseHead(m.Head)
	if err != nil {
		return nil, err
	}
	p := h.known(a.id)
	if p == nil {
		p = newPlace(h, a.id)
	}
	switch q.op {
	case opState:
		q.result, err = json.Marshal(p.state())
		return q.reply(err), nil
	case opStats:
		q.result, err = json.Marshal(p.stats())
		return q.reply(err), nil
	case opPresence:
		q.result, err = json.Marshal(p.presence())
		return q.reply(err), nil
	case opCut:
		p.cut(func(*Client) bool { return true })
		return q.reply(nil), nil
	case opExpel:
		return q.reply(p.expel(ctx)), nil
	case opLeave:
		p.release()
		return q.reply(nil), nil
	}
	s := p.site.Load()
	if s == nil || s.own == nil || s.own.epoch != a.epoch {
		if p.isReleased() {
			return nil, refusal(reasonReleased)
		}
		return nil, refusal(reasonElsewhere)
	}
	if err := s.own.callers.enter(ctx, from, a.session); err != nil {
		return nil, err
	}
	defer s.own.callers.leave(from, a.session)
	if err := q.fetch(m.Body, s.own.volume.Size()); err != nil {
		return nil, err
	}
	err = p.send(ctx, s, &q)
	switch {
	case ctx.Err() != nil: // this process ends, or the caller has left
		q.drop()
		return nil, ctx.Err()
	case err == errElsewhere:
		q.drop()
		return nil, refusal(reasonElsewhere)
	}
	return q.reply(err), nil
}

// fetch checks the range, and makes what came with the request, or is to go with
// the answer, memory that the volume may have.
func (q *request) fetch(body *store.Bytes, size int64) error {
	n := 0
	if body != nil {
		n = body.Len()
	}
	if q.off+q.n > size || q.op.data() && q.op != opFlush && q.n == 0 || q.op == opWrite && q.n != int64(n) {
		return malformed("range")
	}
	switch {
	case q.op == opRead:
		q.p, q.holes = arena.Get(int(q.n)), new(nbd.Holes)
	case q.op == opWrite:
		q.p = arena.Get(n)
		at := 0
		for _, part := range body.Parts() {
			at += copy(q.p[at:], part)
		}
	case n > 0:
		q.arg = bytes.Join(body.Parts(), nil)
	}
	return nil
}

// drop frees what fetch took and nobody else has.
func (q *request) drop() {
	arena.Put(q.p)
	q.p = nil
}
