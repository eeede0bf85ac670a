package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Status tells how a filesystem is looked after.
type Status struct {
	// Reaped is when [Client.Reap] last found nothing more, or [Client.Erase] took its last
	// step: somebody looks after the filesystem.
	Reaped store.Time
	Ended  bool // see [End]
}

func (s *Status) Wire(c *wire.Coder) {
	wire.Uvarint(c, &s.Reaped)
	c.Bool(&s.Ended)
}

type AskStatus struct{}

func (*AskStatus) Wire(*wire.Coder) {}

// Status returns how the filesystem is looked after. One that has not been made is
// [ReasonStale].
func (c *Client) Status(ctx context.Context) (*Status, error) {
	var s Status
	return &s, c.ask(ctx, Root, QueryStatus, &AskStatus{}, &s)
}

// Holdings are how many inodes a session has something of, up to [MaxHoldings] in all.
type Holdings struct {
	Open    uint32 // as it announced: what is open for moments only is not among them
	Locked  uint32
	Waiting uint32 // for locks
	Leased  uint32
}

func (h *Holdings) Wire(c *wire.Coder) {
	for _, n := range []*uint32{&h.Open, &h.Locked, &h.Waiting, &h.Leased} {
		wire.Uvarint(c, n)
	}
}

type AskHoldings struct{ Session SessionID }

func (x *AskHoldings) Wire(c *wire.Coder) { wire.Uvarint(c, &x.Session) }

// Holdings returns what a session has.
func (c *Client) Holdings(ctx context.Context, s SessionID) (*Holdings, error) {
	var h Holdings
	return &h, c.ask(ctx, Root, QueryHoldings, &AskHoldings{s}, &h)
}
