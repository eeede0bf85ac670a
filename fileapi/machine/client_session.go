package machine

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// OpenSession begins a session.
func (c *Client) OpenSession(ctx context.Context, x *OpenSession) (*Opened, error) {
	var o Opened
	return &o, c.Do(ctx, Root, OpOpenSession, x, &o)
}

// Renew extends a session's lease.
func (c *Client) Renew(ctx context.Context, x *Renew) (*Renewed, error) {
	var r Renewed
	return &r, c.Do(ctx, Root, OpRenew, x, &r)
}

// CloseSession ends a session. Call Reap.
func (c *Client) CloseSession(ctx context.Context, x *CloseSession) error {
	return c.Do(ctx, Root, OpCloseSession, x, nil)
}

// Announce tells which files stay open.
func (c *Client) Announce(ctx context.Context, x *Announce) (*Announced, error) {
	var a Announced
	return &a, c.Do(ctx, Root, OpAnnounce, x, &a)
}

// Reap takes a step in removing what is left of ended sessions and removed files.
// Call it until there is no more; several may.
func (c *Client) Reap(ctx context.Context) (*Reaped, error) {
	var r Reaped
	return &r, c.Do(ctx, Root, OpReap, &Reap{}, &r)
}

// SetLock takes a lock or gives it back.
func (c *Client) SetLock(ctx context.Context, x *SetLock) (*Locked, error) {
	var l Locked
	return &l, c.Do(ctx, x.Ino, OpSetLock, x, &l)
}

// TestLock tells whether a lock could be had, and else who has one in its way.
func (c *Client) TestLock(ctx context.Context, n Ino, l Lock) (*Locked, error) {
	var r Locked
	return &r, c.ask(ctx, n, QueryLock, &AskLock{n, l}, &r)
}

// Lease asks for leases on inodes.
func (c *Client) Lease(ctx context.Context, x *Lease) (*Leased, error) {
	var l Leased
	if len(x.Inos) == 0 {
		return &l, nil
	}
	return &l, c.Do(ctx, x.Inos[0], OpLease, x, &l)
}

// Yield gives leases back.
func (c *Client) Yield(ctx context.Context, x *Yield) error {
	return c.Do(ctx, Root, OpYield, x, nil)
}

// Reserve draws numbers for directories that are made in batches.
func (c *Client) Reserve(ctx context.Context, x *Reserve) (*Reserved, error) {
	var r Reserved
	return &r, c.Do(ctx, Root, OpReserve, x, &r)
}

// Notices returns what a session is to be told.
func (c *Client) Notices(ctx context.Context, s SessionID) (*Notices, error) {
	var l Notices
	return &l, c.ask(ctx, Root, QueryNotices, &AskNotices{s}, &l)
}

// Await is [Client.Notices], but waits for up to [store.Patience] until there is something to be
// told. If there is nothing, that was so when Await began.
func (c *Client) Await(ctx context.Context, s SessionID) (*Notices, error) {
	return awaited(c.rows.Ask(ctx, c.fs, Root.Key(), Message(QueryAwait, &AwaitNotices{AskNotices{s}})))
}

// AwaitLong is [Client.Await] with a patience of up to [store.MaxPatience].
func (c *Client) AwaitLong(ctx context.Context, s SessionID, patience time.Duration) (*Notices, error) {
	q := &AwaitLong{AwaitNotices{AskNotices{s}}, uint32(min(patience, store.MaxPatience).Milliseconds())}
	return awaited(c.rows.Ask(ctx, c.fs, Root.Key(), Message(QueryAwaitLong, q)))
}

func awaited(b []byte, err error) (*Notices, error) {
	var l Notices
	if err != nil || len(b) == 0 {
		return &l, err
	}
	return &l, decode(b, &l, store.KindInternal, "reply")
}

// Sessions returns up to max sessions behind one.
func (c *Client) Sessions(ctx context.Context, after SessionID, max int) (*Sessions, error) {
	if err := checkPage(max); err != nil {
		return nil, err
	}
	var l Sessions
	return &l, c.ask(ctx, Root, QuerySessions, &AskSessions{after, uint32(max)}, &l)
}
