package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// SessionID numbers a session: a mount, or another client. It is never reused, so
// it is the client's epoch too.
type SessionID uint64

// OpenSession begins a session. The lease runs from each Renew on; a client whose
// own clock says that it has run out stops using what it has cached.
type OpenSession struct {
	Host  string
	Peer  string
	Lease uint32 // milliseconds, MinLease to MaxLease
}

func (x *OpenSession) Wire(c *wire.Coder) {
	c.Str(&x.Host, MaxText)
	c.Str(&x.Peer, MaxText)
	wire.Uvarint(c, &x.Lease)
}

// Opened is a new session, and the group time at which it began.
type Opened struct {
	Session SessionID
	Now     store.Time
}

func (o *Opened) Wire(c *wire.Coder) {
	wire.Uvarint(c, &o.Session)
	wire.Uvarint(c, &o.Now)
}

// Renew extends a session's lease, and says which of its files stay open.
type Renew struct {
	Session SessionID
	// Announced is the Now of an earlier reply. It promises that of the files whose
	// opening began before that reply, each that is still open was announced.
	Announced store.Time
}

func (x *Renew) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Session)
	wire.Uvarint(c, &x.Announced)
}

// Renewed is what a Renew returns.
type Renewed struct {
	Now store.Time
	// Reap asks the client to call [Client.Reap] until nothing is left.
	Reap bool
}

func (r *Renewed) Wire(c *wire.Coder) {
	wire.Uvarint(c, &r.Now)
	c.Bool(&r.Reap)
}

// CloseSession ends a session. What it held goes with [Client.Reap]; its locks and
// leases count for nothing from now on.
type CloseSession struct{ Session SessionID }

func (x *CloseSession) Wire(c *wire.Coder) { wire.Uvarint(c, &x.Session) }

// Session is a session as people see it.
type Session struct {
	ID      SessionID
	Host    string
	Peer    string
	Lease   uint32
	Opened  store.Time
	Renewed store.Time
	Health
}

// Sessions are the sessions that are not over.
type Sessions struct{ List []Session }

func (l *Sessions) Wire(c *wire.Coder) {
	wire.List(c, &l.List, MaxPage, func(s *Session) {
		wire.Uvarint(c, &s.ID)
		c.Str(&s.Host, MaxText)
		c.Str(&s.Peer, MaxText)
		wire.Uvarint(c, &s.Lease)
		wire.Uvarint(c, &s.Opened)
		wire.Uvarint(c, &s.Renewed)
		s.Health.Wire(c)
	})
}

// AskSessions lists sessions behind one.
type AskSessions struct {
	After SessionID
	Max   uint32
}

func (x *AskSessions) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.After)
	wire.Upto(c, &x.Max, MaxPage)
}

// Touch starts a session's lease anew. Unlike a renewal it needs only the session's row, which other ranges
// lock only when the session is overdue.
type Touch struct{ Session SessionID }

func (x *Touch) Wire(c *wire.Coder) { wire.Uvarint(c, &x.Session) }

func (x *Renew) Renews() SessionID    { return x.Session }
func (x *Announce) Renews() SessionID { return x.Session }

// KeepAlive is [Renew] at a cost that does not grow with the number of sessions: one of them at a time is asked
// to reap, and idle ones may rest. Files that were removed then keep their space for two rests longer.
type KeepAlive struct {
	Renew
	// Idle says that the session holds no lock and no lease. It is renewed again as soon as it wants one.
	Idle bool
}

func (x *KeepAlive) Wire(c *wire.Coder) {
	x.Renew.Wire(c)
	c.Bool(&x.Idle)
}

// KeptAlive is what a KeepAlive returns.
type KeptAlive struct {
	Renewed
	// Rest is how much later than usual the next renewal may come, in milliseconds.
	Rest uint32
}

func (r *KeptAlive) Wire(c *wire.Coder) {
	r.Renewed.Wire(c)
	wire.Uvarint(c, &r.Rest)
}

// KeepAlive extends a session's lease.
func (c *Client) KeepAlive(ctx context.Context, x *KeepAlive) (*KeptAlive, error) {
	var r KeptAlive
	return &r, c.Do(ctx, Root, OpKeepAlive, x, &r)
}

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

func (x *Protect) Wire(c *wire.Coder) {
	x.KeepAlive.Wire(c)
	wire.Uvarint(c, &x.Replaces)
}

// Protected is what a Protect returns.
type Protected struct {
	KeptAlive
	Recalled []Ino // the first MaxLeases recalls that the session has to answer; see [Client.Notices]
}

func (r *Protected) Wire(c *wire.Coder) {
	r.KeptAlive.Wire(c)
	wire.List(c, &r.Recalled, MaxLeases, func(n *Ino) { wire.Uvarint(c, n) })
}

// Protect extends a session's lease.
func (c *Client) Protect(ctx context.Context, x *Protect) (*Protected, error) {
	var r Protected
	return &r, c.Do(ctx, Root, OpProtect, x, &r)
}

// Health is how a mount does, as it says itself. It is for people, and nothing depends on it.
type Health struct {
	Version   string // of its program
	Cached    uint64 // bytes of files that it has read ahead
	Unwritten uint64 // bytes that programs have written, and that are not committed
	Stalled   uint32 // requests of programs that it has not answered for long
	Longest   uint32 // for how many seconds it has not answered the oldest of them
}

func (h *Health) Wire(c *wire.Coder) {
	c.Str(&h.Version, MaxText)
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

func (x *Report) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Session)
	x.Health.Wire(c)
}

// Report says how a session does.
func (c *Client) Report(ctx context.Context, x *Report) error {
	return c.Do(ctx, Root, OpReport, x, nil)
}
