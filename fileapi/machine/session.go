package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// SessionID numbers a session: a mount, or another client. It is never reused, so
// it is the client's epoch too.
type SessionID uint64

// sessionRec is a session.
//
// Format 1: u8 format | host | peer | uvarint lease ms | uvarint opened, renewed,
// announced, wanted, ms | u8 flags | if it has reported: its health | if it rests: uvarint ms.
type sessionRec struct {
	Host      string // where the client runs, for people
	Peer      string // its process, as [store.Peers] names it
	Lease     uint32 // how long it may be silent, in milliseconds
	opened    store.Time
	renewed   store.Time
	announced store.Time // see Renew
	wanted    store.Time // when somebody first wanted what it holds, in its silence
	over      bool
	health    Health // of the last Report
	rest      uint32 // how much longer than Lease it may be silent now; see KeepAlive
	protected bool   // see Protect
}

// The flags of a session's row.
const (
	flagEnded     = 1
	flagReported  = 2
	flagResting   = 4
	flagProtected = 8 // cluster version 4
)

func (r *sessionRec) wire(c *wire.Coder) {
	c.Str(&r.Host, maxText)
	c.Str(&r.Peer, maxText)
	wire.Uvarint(c, &r.Lease)
	for _, t := range []*store.Time{&r.opened, &r.renewed, &r.announced, &r.wanted} {
		wire.Uvarint(c, t)
	}
	flags := uint8(0)
	if r.over {
		flags = flagEnded
	}
	if r.health != (Health{}) {
		flags |= flagReported
	}
	if r.rest != 0 {
		flags |= flagResting
	}
	if r.protected {
		flags |= flagProtected
	}
	wire.Enum(c, &flags, flagEnded|flagReported|flagResting|flagProtected)
	r.protected = flags&flagProtected != 0
	r.over = flags&flagEnded != 0
	if flags&flagReported != 0 {
		r.health.wire(c)
	}
	if flags&flagResting != 0 {
		wire.Uvarint(c, &r.rest)
	}
}

func (v view) session(id SessionID) (*sessionRec, error) {
	return load[sessionRec](v, colSession, Root, be64(uint64(id)), "session row")
}

func (c *change) putSession(id SessionID, r *sessionRec) {
	c.put(colSession, Root, be64(uint64(id)), r)
}

func sessionOver(id SessionID) error {
	return hinted(refuse(store.KindPrecondition, ReasonSession, "session %d", id), "it was silent for too long, or closed; open another")
}

// live returns a session that is not over.
func (v view) live(id SessionID) (*sessionRec, error) {
	r, err := v.session(id)
	if err == nil && (r == nil || r.over || v.retiredSession(id)) {
		err = sessionOver(id)
	}
	return r, err
}

// OpenSession begins a session. The lease runs from each Renew on; a client whose
// own clock says that it has run out stops using what it has cached.
type OpenSession struct {
	Host  string
	Peer  string
	Lease uint32 // milliseconds, MinLease to MaxLease
}

func (x *OpenSession) wire(c *wire.Coder) {
	c.Str(&x.Host, maxText)
	c.Str(&x.Peer, maxText)
	wire.Uvarint(c, &x.Lease)
}

// Opened is a new session, and the group time at which it began.
type Opened struct {
	Session SessionID
	Now     store.Time
}

func (o *Opened) wire(c *wire.Coder) {
	wire.Uvarint(c, &o.Session)
	wire.Uvarint(c, &o.Now)
}

func (x *OpenSession) apply(c *change) (wirer, error) {
	if x.Lease < MinLease || x.Lease > MaxLease {
		return nil, refuse(store.KindInvalid, ReasonArgument, "a lease of %d ms", x.Lease)
	}
	f, err := c.filesystem()
	if err != nil {
		return nil, err
	}
	f.session++
	f.sessions++
	f.changed = true
	c.putSession(f.session, &sessionRec{Host: x.Host, Peer: x.Peer, Lease: x.Lease, opened: c.at, renewed: c.at, announced: c.at})
	return &Opened{f.session, c.at}, nil
}

// Renew extends a session's lease, and says which of its files stay open.
type Renew struct {
	Session SessionID
	// Announced is the Now of an earlier reply. It promises that of the files whose
	// opening began before that reply, each that is still open was announced.
	Announced store.Time
}

func (x *Renew) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Session)
	wire.Uvarint(c, &x.Announced)
}

// Renewed is what a Renew returns.
type Renewed struct {
	Now store.Time
	// Reap asks the client to call [Client.Reap] until nothing is left.
	Reap bool
}

func (r *Renewed) wire(c *wire.Coder) {
	wire.Uvarint(c, &r.Now)
	c.Bool(&r.Reap)
}

// renew returns the session's record, which is stored with what the caller changes of it.
func (x *Renew) renew(c *change) (*sessionRec, *fsRec, error) {
	r, err := c.live(x.Session)
	if err != nil {
		return nil, nil, err
	}
	r.rewind(c.at)
	r.renewed, r.wanted, r.rest = c.at, 0, 0
	r.announced = max(r.announced, min(x.Announced, c.at))
	c.putSession(x.Session, r)
	f, err := c.filesystem()
	return r, f, err
}

func (x *Renew) apply(c *change) (wirer, error) {
	_, f, err := x.renew(c)
	if err != nil {
		return nil, err
	}
	return &Renewed{c.at, c.at >= f.reaped+reapEvery}, nil
}

// CloseSession ends a session. What it held goes with [Client.Reap]; its locks and
// leases count for nothing from now on.
type CloseSession struct{ Session SessionID }

func (x *CloseSession) wire(c *wire.Coder) { wire.Uvarint(c, &x.Session) }

func (x *CloseSession) apply(c *change) (wirer, error) {
	r, err := c.live(x.Session)
	if err != nil {
		return nil, err
	}
	r.protected = false // it has nothing open
	return nil, c.end(x.Session, r)
}

// end ends a session, and so fences all that it still sends.
func (c *change) end(id SessionID, r *sessionRec) error {
	f, err := c.filesystem()
	if err != nil {
		return err
	}
	f.sessions--
	f.lingering = f.lingering || r.protected
	f.changed = true
	r.over = true
	c.putSession(id, r)
	return nil
}

// holder returns a session that has what a command wants. Who asks again gets the
// same record. It is nil if the session is long over.
func (c *change) holder(id SessionID) (*sessionRec, error) {
	for _, h := range c.holders {
		if h.id == id {
			return h.rec, nil
		}
	}
	r, err := c.session(id)
	if err == nil {
		c.holders = append(c.holders, holder{id, r})
	}
	return r, err
}

// press reports whether a session that has what somebody wants is over.
func (c *change) press(id SessionID) (over bool, err error) {
	r, err := c.holder(id)
	if err != nil || r == nil || r.over {
		return err == nil, err
	}
	return c.pressed(id, r)
}

// pressed ends a session whose lease has run out, after a third of the lease in
// which it could have renewed it: all leases run out when the group was away.
func (c *change) pressed(id SessionID, r *sessionRec) (over bool, err error) {
	at := c.sessionTime()
	if !r.over && r.rewind(at) {
		c.putSession(id, r)
	}
	switch {
	case r.over:
		return true, nil
	case at < r.renewed+store.Time(r.Lease+r.rest):
		return false, nil
	case r.wanted == 0:
		r.wanted = at
		c.putSession(id, r)
		return false, nil
	case at < r.wanted+store.Time(r.Lease/3):
		return false, nil
	}
	if r.protected {
		r.wanted = at // it lingers from now on
	}
	return true, c.end(id, r)
}

// rewind starts the lease anew if group time was rewound after its last renewal, and
// reports whether it did. What the session announced before says nothing about now.
func (r *sessionRec) rewind(at store.Time) bool {
	if r.renewed <= at {
		return false
	}
	r.renewed, r.wanted, r.announced = at, 0, 0
	return true
}

// isOver reports whether a session is over.
func (v view) isOver(id SessionID) (bool, error) {
	r, err := loadShared[sessionRec](v, colSession, be64(uint64(id)), "session row")
	return r == nil || r.over, err
}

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

func (l *Sessions) wire(c *wire.Coder) {
	wire.List(c, &l.List, MaxPage, func(s *Session) {
		wire.Uvarint(c, &s.ID)
		c.Str(&s.Host, maxText)
		c.Str(&s.Peer, maxText)
		wire.Uvarint(c, &s.Lease)
		wire.Uvarint(c, &s.Opened)
		wire.Uvarint(c, &s.Renewed)
		s.Health.wire(c)
	})
}

// askSessions lists sessions behind one.
type askSessions struct {
	After SessionID
	Max   uint32
}

func (x *askSessions) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.After)
	wire.Upto(c, &x.Max, MaxPage)
}

func (x *askSessions) read(v view) (wirer, error) {
	out := &Sessions{}
	return out, v.eachSession(x.After+1, func(id SessionID, r *sessionRec) (bool, error) {
		if !r.over {
			out.List = append(out.List, Session{id, r.Host, r.Peer, r.Lease + r.rest, r.opened, r.renewed, r.health})
		}
		return len(out.List) == int(x.Max), nil
	})
}

// eachSession calls f for the sessions from one on.
func (v view) eachSession(from SessionID, f func(SessionID, *sessionRec) (stop bool, err error)) error {
	return v.walk(colSession, Root, be64(uint64(from)), func(suffix, value []byte) (bool, error) {
		r := &sessionRec{}
		if err := decodeRow(value, r, "session row"); err != nil {
			return true, err
		}
		return f(SessionID(suffix64(suffix, 0)), r)
	})
}
