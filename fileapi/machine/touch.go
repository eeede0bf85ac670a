package machine

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// A session whose renewal waits for an intent is touched after firstTouch, and then every touchEvery.
const (
	firstTouch = 100 * time.Millisecond
	touchEvery = time.Second
)

// touch starts a session's lease anew. Unlike a renewal it needs only the session's row, which other ranges
// lock only when the session is overdue. It needs cluster version 4.
type touch struct{ session SessionID }

func (x *touch) wire(c *wire.Coder) { wire.Uvarint(c, &x.session) }

func (x *touch) apply(c *change) (wirer, error) {
	r, err := c.live(x.session)
	if err != nil {
		return nil, err
	}
	r.rewind(c.at)
	r.renewed = c.at
	r.wanted = 0
	c.putSession(x.session, r)
	return nil, nil
}

// renewal is a command that a mount sends to renew its session, or waits for before it does.
type renewal interface{ renews() SessionID }

func (x *Renew) renews() SessionID    { return x.Session }
func (x *Announce) renews() SessionID { return x.Session }

// touchWhileWaiting keeps a session alive until ctx ends, if cmd is its renewal.
func touchWhileWaiting(ctx context.Context, call store.Call, cmd []byte) {
	if retry.Sleep(ctx, firstTouch) != nil {
		return
	}
	_, x, err := commands.Read(open(cmd))
	r, ok := x.(renewal)
	if err != nil || !ok {
		return
	}
	for {
		_, _ = call.Rows.Do(ctx, call.NS, Root.Key(), message(opTouch, &touch{r.renews()})) // the renewal reports errors
		if retry.Sleep(ctx, touchEvery) != nil {
			return
		}
	}
}
