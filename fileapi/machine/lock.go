package machine

import (
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// LockKind says how a lock behaves. Numbers are stored.
type LockKind uint8

// The kinds. Flocks and the others do not know each other; POSIX and OFD locks are
// in each other's way.
const (
	LockFlock LockKind = 1 // flock: of an open file, always whole
	LockPOSIX LockKind = 2 // fcntl: of a process; those that would wait for each other are refused
	LockOFD   LockKind = 3 // fcntl: of an open file
)

// LockEnd is the end of a lock that has none.
const LockEnd = 1<<63 - 1

// Lock is an advisory lock on [Start, End] of an inode.
type Lock struct {
	Session SessionID
	Owner   uint64 // within the session: a process, or an open file
	Kind    LockKind
	Write   bool
	Start   uint64
	End     uint64 // the last byte
	PID     uint32
}

func (l *Lock) wire(c *wire.Coder) {
	wire.Uvarint(c, &l.Session)
	wire.Uvarint(c, &l.Owner)
	wire.Upto(c, &l.Kind, LockOFD)
	c.Bool(&l.Write)
	wire.Upto(c, &l.Start, LockEnd)
	wire.Upto(c, &l.End, LockEnd)
	wire.Uvarint(c, &l.PID)
	c.Require(l.Kind >= LockFlock && l.Start <= l.End)
}

func (l *Lock) same(o *Lock) bool {
	return l.Session == o.Session && l.Owner == o.Owner && (l.Kind == LockFlock) == (o.Kind == LockFlock)
}

func (l *Lock) overlaps(o *Lock) bool { return l.Start <= o.End && o.Start <= l.End }

// against reports whether two locks cannot be held at once.
func (l *Lock) against(o *Lock) bool {
	return (l.Write || o.Write) && (l.Kind == LockFlock) == (o.Kind == LockFlock) && !l.same(o) && l.overlaps(o)
}

// lockRec are the locks on an inode: those held, and those waited for, the oldest
// first.
//
// Format 1: u8 format | uvarint held, waiting, each a [Lock].
type lockRec struct{ held, waiting []Lock }

func (r *lockRec) wire(c *wire.Coder) {
	wire.List(c, &r.held, MaxLocks, func(l *Lock) { l.wire(c) })
	wire.List(c, &r.waiting, MaxLocks, func(l *Lock) { l.wire(c) })
}

// release takes [start, end] from the locks of l's owner, and reports whether
// there was any.
func (r *lockRec) release(l *Lock) (found bool) {
	var out []Lock
	for _, h := range r.held {
		if !h.same(l) || !h.overlaps(l) {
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
func (r *lockRec) grant(l Lock) {
	r.release(&l)
	for i := 0; i < len(r.held); {
		h := &r.held[i]
		if h.same(&l) && h.Write == l.Write && h.Kind == l.Kind && (h.End+1 == l.Start || l.End+1 == h.Start) {
			l.Start, l.End = min(l.Start, h.Start), max(l.End, h.End)
			r.held = slices.Delete(r.held, i, i+1)
			continue
		}
		i++
	}
	r.held = append(r.held, l)
}

// blocker returns a held lock that is in the way, nil if there is none.
func (r *lockRec) blocker(l *Lock) *Lock {
	for i := range r.held {
		if r.held[i].against(l) {
			return &r.held[i]
		}
	}
	return nil
}

// promote grants what waits and can be had, the oldest first, and returns it.
func (r *lockRec) promote() (granted []Lock) {
	r.waiting = slices.DeleteFunc(r.waiting, func(l Lock) bool {
		if r.blocker(&l) != nil {
			return false
		}
		r.grant(l)
		granted = append(granted, l)
		return true
	})
	return granted
}

func (v view) locks(n Ino) (*lockRec, error) {
	r, err := load[lockRec](v, colLock, n, nil, "lock row")
	if r == nil {
		r = &lockRec{}
	}
	return r, err
}

// putLocks stores the locks of an inode, after it has granted what can be, and
// keeps the rows by which they are found by session.
func (c *change) putLocks(n Ino, was, r *lockRec) error {
	for _, l := range r.promote() {
		c.tell(l.Session, heldGrant, n)
	}
	if len(r.held)+len(r.waiting) > MaxLocks {
		return refuse(store.KindTooLarge, ReasonLocks, "%v", n)
	}
	c.index(n, heldLock, was.held, r.held)
	c.index(n, heldWait, was.waiting, r.waiting)
	if len(r.held)+len(r.waiting) == 0 {
		c.delete(colLock, n, nil)
	} else {
		c.put(colLock, n, nil, r)
	}
	return nil
}

// index keeps the rows of the sessions that have locks of one kind.
func (c *change) index(n Ino, k heldKind, was, now []Lock) {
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

func sessionsOf(locks []Lock) (out []SessionID) {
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
func (c *change) dropLocks(n Ino, s SessionID) error {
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

func (r *lockRec) drop(s SessionID) {
	of := func(l Lock) bool { return l.Session == s }
	r.held, r.waiting = slices.DeleteFunc(r.held, of), slices.DeleteFunc(r.waiting, of)
}
