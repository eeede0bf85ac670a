package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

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
	health    machine.Health // of the last Report
	rest      uint32         // how much longer than Lease it may be silent now; see KeepAlive
	protected bool           // see Protect
}

// The flags of a session's row.
const (
	flagEnded     = 1
	flagReported  = 2
	flagResting   = 4
	flagProtected = 8 // cluster version 4
)

func (r *sessionRec) Wire(c *wire.Coder) {
	c.Str(&r.Host, machine.MaxText)
	c.Str(&r.Peer, machine.MaxText)
	wire.Uvarint(c, &r.Lease)
	for _, t := range []*store.Time{&r.opened, &r.renewed, &r.announced, &r.wanted} {
		wire.Uvarint(c, t)
	}
	flags := uint8(0)
	if r.over {
		flags = flagEnded
	}
	if r.health != (machine.Health{}) {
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
		r.health.Wire(c)
	}
	if flags&flagResting != 0 {
		wire.Uvarint(c, &r.rest)
	}
}

func (v view) session(id machine.SessionID) (*sessionRec, error) {
	return load[sessionRec](v, machine.ColSession, machine.Root, machine.BE64(uint64(id)), "session row")
}

func (c *change) putSession(id machine.SessionID, r *sessionRec) {
	c.put(machine.ColSession, machine.Root, machine.BE64(uint64(id)), r)
}

func sessionOver(id machine.SessionID) error {
	return machine.Hinted(machine.Refuse(store.KindPrecondition, machine.ReasonSession, "session %d", id), "it was silent for too long, or closed; open another")
}

// live returns a session that is not over.
func (v view) live(id machine.SessionID) (*sessionRec, error) {
	r, err := v.session(id)
	if err == nil && (r == nil || r.over || v.retiredSession(id)) {
		err = sessionOver(id)
	}
	return r, err
}

func applyOpenSession(x *machine.OpenSession, c *change) (machine.Wirer, error) {
	if x.Lease < machine.MinLease || x.Lease > machine.MaxLease {
		return nil, machine.Refuse(store.KindInvalid, machine.ReasonArgument, "a lease of %d ms", x.Lease)
	}
	f, err := c.filesystem()
	if err != nil {
		return nil, err
	}
	f.session++
	f.sessions++
	f.changed = true
	c.putSession(f.session, &sessionRec{Host: x.Host, Peer: x.Peer, Lease: x.Lease, opened: c.at, renewed: c.at, announced: c.at})
	return &machine.Opened{Session: f.session, Now: c.at}, nil
}

// renewSession returns the session's record, which is stored with what the caller changes of it.
func renewSession(x *machine.Renew, c *change) (*sessionRec, *fsRec, error) {
	r, err := c.live(x.Session)
	if err != nil {
		return nil, nil, err
	}
	r.rewind(c.at)
	r.renewed = c.at
	r.wanted = 0
	r.rest = 0
	r.announced = max(r.announced, min(x.Announced, c.at))
	c.putSession(x.Session, r)
	f, err := c.filesystem()
	return r, f, err
}

func applyRenew(x *machine.Renew, c *change) (machine.Wirer, error) {
	_, f, err := renewSession(x, c)
	if err != nil {
		return nil, err
	}
	return &machine.Renewed{Now: c.at, Reap: c.at >= f.reaped+reapEvery}, nil
}

func applyCloseSession(x *machine.CloseSession, c *change) (machine.Wirer, error) {
	r, err := c.live(x.Session)
	if err != nil {
		return nil, err
	}
	r.protected = false // it has nothing open
	return nil, c.end(x.Session, r)
}

// end ends a session, and so fences all that it still sends.
func (c *change) end(id machine.SessionID, r *sessionRec) error {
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
func (c *change) holder(id machine.SessionID) (*sessionRec, error) {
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
func (c *change) press(id machine.SessionID) (over bool, err error) {
	r, err := c.holder(id)
	if err != nil || r == nil || r.over {
		return err == nil, err
	}
	return c.pressed(id, r)
}

// pressed ends a session whose lease has run out, after a third of the lease in
// which it could have renewed it: all leases run out when the group was away.
func (c *change) pressed(id machine.SessionID, r *sessionRec) (over bool, err error) {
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
	r.renewed = at
	r.wanted = 0
	r.announced = 0
	return true
}

// isOver reports whether a session is over.
func (v view) isOver(id machine.SessionID) (bool, error) {
	r, err := loadShared[sessionRec](v, machine.ColSession, machine.BE64(uint64(id)), "session row")
	return r == nil || r.over, err
}

func readSessions(x *machine.AskSessions, v view) (machine.Wirer, error) {
	out := &machine.Sessions{}
	return out, v.eachSession(x.After+1, func(id machine.SessionID, r *sessionRec) (bool, error) {
		if !r.over {
			out.List = append(out.List, machine.Session{ID: id, Host: r.Host, Peer: r.Peer, Lease: r.Lease + r.rest, Opened: r.opened, Renewed: r.renewed, Health: r.health})
		}
		return len(out.List) == int(x.Max), nil
	})
}

// eachSession calls f for the sessions from one on.
func (v view) eachSession(from machine.SessionID, f func(machine.SessionID, *sessionRec) (stop bool, err error)) error {
	return v.walk(machine.ColSession, machine.Root, machine.BE64(uint64(from)), func(suffix, value []byte) (bool, error) {
		r := &sessionRec{}
		if err := machine.DecodeRow(value, r, "session row"); err != nil {
			return true, err
		}
		return f(machine.SessionID(suffix64(suffix, 0)), r)
	})
}

func applyReport(x *machine.Report, c *change) (machine.Wirer, error) {
	r, err := c.live(x.Session)
	if err != nil {
		return nil, err
	}
	r.health = x.Health
	c.putSession(x.Session, r)
	return nil, nil
}
