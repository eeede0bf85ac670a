package fsm

import (
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// lockRec are the locks on an inode: those held, and those waited for, the oldest
// first.
//
// Format 1: u8 format | uvarint held, waiting, each a [machine.Lock].
type lockRec struct{ held, waiting []machine.Lock }

func (r *lockRec) Wire(c *wire.Coder) {
	wire.List(c, &r.held, machine.MaxLocks, func(l *machine.Lock) { l.Wire(c) })
	wire.List(c, &r.waiting, machine.MaxLocks, func(l *machine.Lock) { l.Wire(c) })
}

// release takes [start, end] from the locks of l's owner, and reports whether
// there was any.
func (r *lockRec) release(l *machine.Lock) (found bool) {
	var out []machine.Lock
	for _, h := range r.held {
		if !h.Same(l) || !h.Overlaps(l) {
			out = append(out, h)
			continue
		}
		found = true
		if h.Start < l.Start {
			left := h
			left.End = l.Start - 1
			out = append(out, left)
		}
		if h.End > l.End {
			right := h
			right.Start = l.End + 1
			out = append(out, right)
		}
	}
	r.held = out
	return found
}

// grant gives a lock to its owner, in the place of what he had there. Neighbours
// of one sort become one.
func (r *lockRec) grant(l machine.Lock) {
	r.release(&l)
	for i := 0; i < len(r.held); {
		h := &r.held[i]
		if h.Same(&l) && h.Write == l.Write && h.Kind == l.Kind && (h.End+1 == l.Start || l.End+1 == h.Start) {
			l.Start, l.End = min(l.Start, h.Start), max(l.End, h.End)
			r.held = slices.Delete(r.held, i, i+1)
			continue
		}
		i++
	}
	r.held = append(r.held, l)
}

// blocker returns a held lock that is in the way, nil if there is none.
func (r *lockRec) blocker(l *machine.Lock) *machine.Lock {
	for i := range r.held {
		if r.held[i].Against(l) {
			return &r.held[i]
		}
	}
	return nil
}

// promote grants what waits and can be had, the oldest first, and returns it.
func (r *lockRec) promote() (granted []machine.Lock) {
	r.waiting = slices.DeleteFunc(r.waiting, func(l machine.Lock) bool {
		if r.blocker(&l) != nil {
			return false
		}
		r.grant(l)
		granted = append(granted, l)
		return true
	})
	return granted
}

func (v view) locks(n machine.Ino) (*lockRec, error) {
	r, err := load[lockRec](v, machine.ColLock, n, nil, "lock row")
	if r == nil {
		r = &lockRec{}
	}
	return r, err
}

// putLocks stores the locks of an inode, after it has granted what can be, and
// keeps the rows by which they are found by session.
func (c *change) putLocks(n machine.Ino, was, r *lockRec) error {
	for _, l := range r.promote() {
		c.tell(l.Session, heldGrant, n)
	}
	if len(r.held)+len(r.waiting) > machine.MaxLocks {
		return machine.Refuse(store.KindTooLarge, machine.ReasonLocks, "%v", n)
	}
	c.index(n, heldLock, was.held, r.held)
	c.index(n, heldWait, was.waiting, r.waiting)
	if len(r.held)+len(r.waiting) == 0 {
		c.delete(machine.ColLock, n, nil)
	} else {
		c.put(machine.ColLock, n, nil, r)
	}
	return nil
}

// index keeps the rows of the sessions that have locks of one kind.
func (c *change) index(n machine.Ino, k heldKind, was, now []machine.Lock) {
	before, after := sessionsOf(was), sessionsOf(now)
	for _, s := range after {
		if !slices.Contains(before, s) {
			c.hold(s, k, n)
		}
	}
	for _, s := range before {
		if !slices.Contains(after, s) {
			c.letGo(s, k, n)
		}
	}
}

func sessionsOf(locks []machine.Lock) (out []machine.SessionID) {
	for i := range locks {
		if !slices.Contains(out, locks[i].Session) {
			out = append(out, locks[i].Session)
		}
	}
	return out
}

// clone returns a copy that can be changed.
func (r *lockRec) clone() *lockRec {
	return &lockRec{slices.Clone(r.held), slices.Clone(r.waiting)}
}

// dropLocks ends all locks of a session on an inode, and its waiting.
func (c *change) dropLocks(n machine.Ino, s machine.SessionID) error {
	was, err := c.locks(n)
	if err != nil {
		return err
	}
	r := was.clone()
	r.drop(s)
	c.letGo(s, heldLock, n)
	c.letGo(s, heldWait, n)
	return c.putLocks(n, was, r)
}

func (r *lockRec) drop(s machine.SessionID) {
	of := func(l machine.Lock) bool { return l.Session == s }
	r.held, r.waiting = slices.DeleteFunc(r.held, of), slices.DeleteFunc(r.waiting, of)
}
