package host

import (
	"context"
	"sync/atomic"

	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/volume"
)

// A forwarded request takes a round trip more. So a process that sends nearly all requests of a busy
// volume asks the owner to give it up, and opens it for its next request.

// followRequests is the least number of requests in an interval of cleanEvery that counts as busy.
const followRequests = 30

// forwarded counts the reads and writes that this process sends to an owner.
type forwarded struct {
	sent   atomic.Uint64 // in this interval
	served atomic.Uint64 // the owner's total when it began; 0: unknown
}

// followClients is called once an interval, and brings the volume here if that is due.
func (p *place) followClients() {
	s := p.site.Load()
	if s == nil || s.remote == nil {
		return
	}
	r := s.remote
	sent := r.forwarded.sent.Swap(0)
	before := r.forwarded.served.Swap(0)
	if sent < followRequests {
		return
	}
	p.host.start(func() {
		ctx, cancel := context.WithTimeout(p.host.life, cleanEvery)
		defer cancel()
		if r.onlyUser(ctx, sent, before) && r.couldOpen(ctx) {
			err := r.do(ctx, &request{op: opYield})
			p.host.log.Info("asked for a volume that only this node uses", "volume", p.id, "owner", r.owner, "err", err)
		}
	})
}

// onlyUser reports whether this process has sent nine tenths of the last interval's requests, to an
// owner that has no clients of its own and can flush.
func (r *remote) onlyUser(ctx context.Context, sent, servedBefore uint64) bool {
	h, id := r.place.host, r.place.id
	var st Stats
	if h.query(ctx, r.owner, id, opStats, &st) != nil {
		return false
	}
	served := st.Reads + st.Writes
	r.forwarded.served.Store(served)
	if servedBefore == 0 || served < servedBefore || 10*sent < 9*(served-servedBefore) || st.Failing {
		return false
	}
	var there Presence
	return h.query(ctx, r.owner, id, opPresence, &there) == nil && len(there.Clients) == 0
}

// couldOpen reports whether this process reaches the volume's rows, key and journal. The owner needs
// less to go on: an open volume outlasts the disabling of its key.
func (r *remote) couldOpen(ctx context.Context) bool {
	h, id := r.place.host, r.place.id
	row, err := h.rows.Volume(ctx, id.Family, id.Branch)
	if err != nil {
		return false
	}
	if _, err := crypt.Open(ctx, h.cfg.Keys, id.Family, &row.Volume.Encryption); err != nil {
		return false
	}
	if volume.Reach(ctx, h.volumes, id.Family, id.Branch, r.address.epoch) != nil {
		return false
	}
	_, err = h.cfg.Journals.Place(1)
	return err == nil
}
