package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
)

// Health is how a mount does, as it says itself. It is for people, and nothing depends on it.
type Health struct {
	Version   string // of its program
	Cached    uint64 // bytes of files that it has read ahead
	Unwritten uint64 // bytes that programs have written, and that are not committed
	Stalled   uint32 // requests of programs that it has not answered for long
	Longest   uint32 // for how many seconds it has not answered the oldest of them
}

func (h *Health) wire(c *wire.Coder) {
	c.Str(&h.Version, maxText)
	wire.Uvarint(c, &h.Cached)
	wire.Uvarint(c, &h.Unwritten)
	wire.Uvarint(c, &h.Stalled)
	wire.Uvarint(c, &h.Longest)
}

// Report says how a session does.
type Report struct {
	Session SessionID
	Health
}

func (x *Report) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Session)
	x.Health.wire(c)
}

func (x *Report) apply(c *change) (wirer, error) {
	r, err := c.live(x.Session)
	if err != nil {
		return nil, err
	}
	r.health = x.Health
	c.putSession(x.Session, r)
	return nil, nil
}

// Report says how a session does.
func (c *Client) Report(ctx context.Context, x *Report) error {
	return c.do(ctx, Root, opReport, x, nil)
}
