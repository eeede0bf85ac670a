package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// KeepOpen is how long the files that a protected session may have open are kept after it has
// expired, in milliseconds.
const KeepOpen = 10 * 60_000

// Protect is [KeepAlive], and gives the session two guarantees from then on.
//
// Only silence ends it. A read lease that it has not returned for the length of its own lease stops
// being in the way, and a write lease is waited for. The first is safe because the notice stays: a
// mount trusts its cache only for two thirds of a lease after it has followed all notices.
//
// When silence does end it, it lingers for [KeepOpen]. Its locks and leases count for nothing, but
// no inode goes that it may have open, so the mount can announce them in its next session.
type Protect struct {
	KeepAlive
	// Replaces is the mount's expired session, or 0. The files that are still open have been
	// announced in the new one, so it need not linger.
	Replaces SessionID
}

func (x *Protect) wire(c *wire.Coder) {
	x.KeepAlive.wire(c)
	wire.Uvarint(c, &x.Replaces)
}

// Protected is what a Protect returns.
type Protected struct {
	KeptAlive
	Recalled bool // the session has a recall to answer; see [Client.Notices]
}

func (r *Protected) wire(c *wire.Coder) {
	r.KeptAlive.wire(c)
	c.Bool(&r.Recalled)
}

func (x *Protect) apply(c *change) (wirer, error) {
	r, f, err := x.renew(c)
	if err != nil {
		return nil, err
	}
	r.protected = true
	out := &Protected{KeptAlive: *x.schedule(c, r, f)}
	if x.Replaces != 0 {
		old, err := c.session(x.Replaces)
		if err != nil {
			return nil, err
		}
		if old != nil && old.over && old.Peer == r.Peer {
			old.protected = false
			c.putSession(x.Replaces, old)
		}
	}
	return out, c.ignoringLocks(Root).eachHeldAtRoot(x.Session, heldRecall, func(k heldKind, _ Ino) (bool, error) {
		out.Recalled = k == heldRecall
		return true, nil
	})
}

// lingers reports whether a session has expired and still keeps the files that it may have open.
func (c *change) lingers(id SessionID, r *sessionRec) bool {
	if !r.over || !r.protected {
		return false
	}
	if r.wanted > c.at { // group time was rewound
		r.wanted, r.announced = c.at, 0
		c.putSession(id, r)
	}
	return c.at < r.wanted+KeepOpen
}

// lapsed reports whether a lease is in nobody's way any more.
func (c *change) lapsed(l lease) (bool, error) {
	shared, err := loadShared[sessionRec](c.view, colSession, be64(uint64(l.session)), "session row")
	if err != nil || shared == nil || shared.over {
		return err == nil, err
	}
	if !shared.protected || l.write || l.recalled == 0 {
		return false, nil
	}
	r, err := c.holder(l.session)
	if err != nil || r == nil {
		return err == nil, err
	}
	return c.sessionTime() >= l.recalled+store.Time(r.Lease), nil
}

// Protect extends a session's lease. It needs cluster version 4.
func (c *Client) Protect(ctx context.Context, x *Protect) (*Protected, error) {
	var r Protected
	return &r, c.do(ctx, Root, opProtect, x, &r)
}
