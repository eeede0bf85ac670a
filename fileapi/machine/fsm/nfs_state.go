package fsm

import (
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// statesRec is the row of ColOpen if its session is that of an NFS client.
//
// Format 1: u8 format | uvarint states, each uvarint number, seq, owner, parent, access, verifier | u8 removed.
type statesRec struct {
	list    []state
	removed bool // the session itself has removed the file's last name
}

// state is an open of a file, or a lock owner under such an open. The locks are in ColLock.
type state struct {
	machine.StateID
	owner    uint64
	parent   uint16         // of a lock owner: the number of its open
	access   machine.Access // of an open
	verifier uint64         // see [machine.Opening]
}

func (s *state) isOpen() bool { return s.parent == 0 }

// advance counts a change of the state, and returns its new id.
func (s *state) advance() machine.StateID {
	s.Seq = max(s.Seq+1, 1)
	return s.StateID
}

func (r *statesRec) Wire(c *wire.Coder) {
	wire.List(c, &r.list, machine.MaxStates, func(s *state) {
		s.StateID.Wire(c)
		wire.Uvarint(c, &s.owner)
		wire.Uvarint(c, &s.parent)
		wire.Uvarint(c, &s.access)
		wire.Uvarint(c, &s.verifier)
	})
	c.Bool(&r.removed)
}

func loadStates(v view, n machine.Ino, s machine.SessionID) (*statesRec, error) {
	r, err := load[statesRec](v, machine.ColOpen, n, machine.BE64(uint64(s)), "open row")
	if r == nil {
		r = &statesRec{}
	}
	return r, err
}

// putStates stores the states that the caller's session has on an inode.
func putStates(c *change, n machine.Ino, r *statesRec) error {
	session := c.who.Session
	switch {
	case len(r.list) == 0:
		return c.closed(n, session)
	case len(r.list) > machine.MaxStates:
		return machine.Refuse(store.KindTooLarge, machine.ReasonLocks, "owners of %v", n)
	}
	c.put(machine.ColOpen, n, machine.BE64(uint64(session)), r)
	c.hold(session, heldOpen, n)
	return nil
}

func refuseState(reason string, id machine.StateID) error {
	return machine.Refuse(store.KindPrecondition, reason, "state %d.%d", id.Number, id.Seq)
}

// first returns the first state that matches, or nil.
func (r *statesRec) first(match func(*state) bool) *state {
	for i := range r.list {
		if match(&r.list[i]) {
			return &r.list[i]
		}
	}
	return nil
}

func (r *statesRec) numbered(number uint16) *state {
	return r.first(func(s *state) bool { return s.Number == number })
}

// find returns the state that a request names.
func (r *statesRec) find(id machine.StateID) (*state, error) {
	s := r.numbered(id.Number)
	switch {
	case s == nil:
		return nil, refuseState(machine.ReasonState, id)
	case id.Seq == 0 || id.Seq == s.Seq:
		return s, nil
	case int32(id.Seq-s.Seq) < 0:
		return nil, refuseState(machine.ReasonOldState, id)
	}
	return nil, refuseState(machine.ReasonState, id)
}

// ofOwner returns an owner's state under a parent. A new one gets the first free number from proposed on.
func (r *statesRec) ofOwner(owner uint64, parent, proposed uint16) *state {
	if s := r.first(func(s *state) bool { return s.owner == owner && s.parent == parent }); s != nil {
		return s
	}
	for proposed == 0 || r.numbered(proposed) != nil {
		proposed++
	}
	r.list = append(r.list, state{StateID: machine.StateID{Number: proposed}, owner: owner, parent: parent})
	return &r.list[len(r.list)-1]
}

func (r *statesRec) open(o *machine.Opening) machine.StateID {
	s := r.ofOwner(o.Owner, 0, o.Number)
	s.access |= o.Access
	s.verifier = o.Verifier
	return s.advance()
}

// remove removes a state with those under it.
func (r *statesRec) remove(number uint16) {
	r.list = slices.DeleteFunc(r.list, func(s state) bool { return s.Number == number || s.parent == number })
}

// allows checks that a state's file was opened with one of the bits of want.
func (r *statesRec) allows(s *state, want machine.Access) error {
	if !s.isOpen() {
		s = r.numbered(s.parent)
	}
	if s.access&want == 0 {
		return refuseState(machine.ReasonOpenMode, s.StateID)
	}
	return nil
}

// reaches refuses an inode without a name unless the session has it open. Clients use cached
// filehandles, and must learn that the path now leads elsewhere.
func (r *statesRec) reaches(a *machine.Attr) error {
	if a.Links == 0 && len(r.list) == 0 {
		return stale(a.Ino)
	}
	return nil
}
