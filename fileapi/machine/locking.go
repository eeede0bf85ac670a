package machine

import (
	"cmp"
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// SetLock takes a lock, changes what the owner has in its place, or gives it back.
// It may be repeated: a lock that is held already is granted again.
type SetLock struct {
	Ino  Ino
	Lock Lock
	// Unlock gives the stretch back.
	Unlock bool
	// Wait joins the queue if the lock cannot be had. A notice tells when to ask
	// again. With Unlock it leaves the queue instead: see [Locked.Left].
	Wait bool
}

func (x *SetLock) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Ino)
	x.Lock.wire(c)
	c.Bool(&x.Unlock)
	c.Bool(&x.Wait)
}

// Locked is what a SetLock returns.
type Locked struct {
	Granted bool
	Holder  Lock // of a lock that is in the way, if it was not granted
	// Left says that the owner waited for the lock and does not any more. If he had
	// been granted it meanwhile, he has it, and Left is false.
	Left bool
}

func (l *Locked) wire(c *wire.Coder) {
	c.Bool(&l.Granted)
	c.Bool(&l.Left)
	if !l.Granted && !l.Left {
		l.Holder.wire(c)
	}
}

func (x *SetLock) apply(c *change) (wirer, error) {
	if err := c.alive(x.Lock.Session); err != nil {
		return nil, err
	}
	if _, err := c.inode(x.Ino); err != nil && !x.Unlock {
		return nil, err
	}
	if x.Lock.Kind == LockFlock {
		x.Lock.Start, x.Lock.End = 0, LockEnd
	}
	was, err := c.locks(x.Ino)
	if err != nil {
		return nil, err
	}
	r := was.clone()
	out := &Locked{Granted: true}
	switch {
	case x.Unlock && x.Wait:
		out.Left = r.leave(&x.Lock)
	case x.Unlock:
		r.release(&x.Lock)
	default:
		if out, err = x.take(c, r); err != nil {
			return nil, err
		}
	}
	if x.Wait && out.Granted {
		c.letGo(x.Lock.Session, heldGrant, x.Ino)
	}
	return out, c.putLocks(x.Ino, was, r)
}

// leave takes a lock out of the queue and reports whether it was there.
func (r *lockRec) leave(l *Lock) bool {
	n := len(r.waiting)
	r.waiting = slices.DeleteFunc(r.waiting, func(w Lock) bool { return w == *l })
	return len(r.waiting) < n
}

// take grants the lock or queues it. An flock that is changed is given up first,
// as its manual says, so two readers who both want to write do not wait for ever.
func (x *SetLock) take(c *change, r *lockRec) (*Locked, error) {
	l := x.Lock
	if l.Kind == LockFlock {
		r.release(&l)
	}
	for b := r.blocker(&l); b != nil; b = r.blocker(&l) {
		over, err := c.press(b.Session)
		if err != nil {
			return nil, err
		}
		if !over {
			return x.queue(c, r, *b)
		}
		r.drop(b.Session)
	}
	r.leave(&l)
	r.grant(l)
	return &Locked{Granted: true}, nil
}

func (x *SetLock) queue(c *change, r *lockRec, b Lock) (*Locked, error) {
	if x.Wait && !slices.Contains(r.waiting, x.Lock) {
		if x.Lock.Kind == LockPOSIX {
			if err := c.deadlock(x.Ino, r, &x.Lock); err != nil {
				return nil, err
			}
		}
		r.waiting = append(r.waiting, x.Lock)
	}
	return &Locked{Holder: b}, nil
}

// deadlock refuses a lock whose owner would wait for owners who wait for him. It
// follows who waits for whom from inode to inode, a bounded way: what it does not
// see, waits.
func (c *change) deadlock(n Ino, r *lockRec, l *Lock) error {
	rows := map[Ino]*lockRec{n: r}
	todo := []Lock{*l}
	on := []Ino{n}
	for i := 0; i < len(todo) && i < stepWaits; i++ {
		for _, h := range rows[on[i]].held {
			if !h.against(&todo[i]) || h.Kind != LockPOSIX {
				continue
			}
			if h.same(l) {
				return refuse(store.KindConflict, ReasonDeadlock, "%v", n)
			}
			err := c.eachWait(rows, &h, func(at Ino, w Lock) {
				if !slices.Contains(todo, w) {
					todo, on = append(todo, w), append(on, at)
				}
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// eachWait calls f for the locks that the owner of h waits for.
func (c *change) eachWait(rows map[Ino]*lockRec, h *Lock, f func(Ino, Lock)) error {
	return c.eachHeldAtRoot(h.Session, heldWait, func(k heldKind, n Ino) (bool, error) {
		if k != heldWait {
			return true, nil
		}
		if rows[n] == nil {
			r, err := c.locks(n)
			if err != nil {
				return true, err
			}
			rows[n] = r
		}
		for _, w := range rows[n].waiting {
			if w.same(h) && w.Kind == LockPOSIX {
				f(n, w)
			}
		}
		return false, nil
	})
}

// askLock looks for a lock that is in the way of one, that of the lowest bytes: fcntl's
// F_GETLK.
type askLock struct {
	Ino  Ino
	Lock Lock
}

func (x *askLock) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Ino)
	x.Lock.wire(c)
}

func (x *askLock) read(v view) (wirer, error) {
	r, err := v.locks(x.Ino)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(r.held, func(a, b Lock) int { return cmp.Compare(a.Start, b.Start) })
	for rest := r; ; {
		b := rest.blocker(&x.Lock)
		if b == nil {
			return &Locked{Granted: true}, nil
		}
		over, err := v.isOver(b.Session)
		if err != nil || !over {
			return &Locked{Holder: *b}, err
		}
		rest.drop(b.Session)
	}
}
