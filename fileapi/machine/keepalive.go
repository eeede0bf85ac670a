package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

const (
	// For each crowdOfSessions that a filesystem has, idle sessions renew once more seldom, up to maxStretch times.
	crowdOfSessions = 250
	maxStretch      = 12
)

// KeepAlive is [Renew] at a cost that does not grow with the number of sessions: one of them at a time is asked
// to reap, and idle ones may rest. Files that were removed then keep their space for two rests longer.
type KeepAlive struct {
	Renew
	// Idle says that the session holds no lock and no lease. It is renewed again as soon as it wants one.
	Idle bool
}

func (x *KeepAlive) wire(c *wire.Coder) {
	x.Renew.wire(c)
	c.Bool(&x.Idle)
}

// KeptAlive is what a KeepAlive returns.
type KeptAlive struct {
	Renewed
	// Rest is how much later than usual the next renewal may come, in milliseconds.
	Rest uint32
}

func (r *KeptAlive) wire(c *wire.Coder) {
	r.Renewed.wire(c)
	wire.Uvarint(c, &r.Rest)
}

func (x *KeepAlive) apply(c *change) (wirer, error) {
	r, f, err := x.renew(c)
	if err != nil {
		return nil, err
	}
	return x.schedule(c, r, f), nil
}

// schedule decides how long a session that was just renewed may rest, and whether it is to reap.
func (x *KeepAlive) schedule(c *change, r *sessionRec, f *fsRec) *KeptAlive {
	stretch := min(max(f.sessions/crowdOfSessions, 1), maxStretch)
	if x.Idle {
		r.rest = uint32(stretch-1) * min(r.Lease/3, reapEvery)
	}
	due := c.at >= f.reaped+reapEvery*store.Time(stretch) || c.at < f.reaped
	if due && f.sessions > 1 {
		f.reaped, f.changed = c.at, true
	}
	return &KeptAlive{Renewed{c.at, due}, r.rest}
}

// KeepAlive extends a session's lease. It needs cluster version 3.
func (c *Client) KeepAlive(ctx context.Context, x *KeepAlive) (*KeptAlive, error) {
	var r KeptAlive
	return &r, c.do(ctx, Root, opKeepAlive, x, &r)
}
