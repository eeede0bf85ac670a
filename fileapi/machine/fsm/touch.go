package fsm

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// A session whose renewal waits for an intent is touched after firstTouch, and then every touchEvery.
const (
	firstTouch = 100 * time.Millisecond
	touchEvery = time.Second
)

func applyTouch(x *machine.Touch, c *change) (machine.Wirer, error) {
	r, err := c.live(x.Session)
	if err != nil {
		return nil, err
	}
	r.rewind(c.at)
	r.renewed = c.at
	r.wanted = 0
	c.putSession(x.Session, r)
	return nil, nil
}

// renewal is a command that a mount sends to renew its session, or waits for before it does.
type renewal interface{ Renews() machine.SessionID }

// touchWhileWaiting keeps a session alive until ctx ends, if cmd is its renewal.
func touchWhileWaiting(ctx context.Context, call store.Call, cmd []byte) {
	if retry.Sleep(ctx, firstTouch) != nil {
		return
	}
	_, x, err := machine.Commands.Read(machine.OpenMessage(cmd))
	r, ok := x.(renewal)
	if err != nil || !ok {
		return
	}
	for {
		_, _ = call.Rows.Do(ctx, call.NS, machine.Root.Key(), machine.Message(machine.OpTouch, &machine.Touch{Session: r.Renews()})) // the renewal reports errors
		if retry.Sleep(ctx, touchEvery) != nil {
			return
		}
	}
}
