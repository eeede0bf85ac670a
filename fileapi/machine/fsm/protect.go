package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyProtect(x *machine.Protect, c *change) (machine.Wirer, error) {
	r, f, err := renewSession(&x.KeepAlive.Renew, c)
	if err != nil {
		return nil, err
	}
	r.protected = true
	out := &machine.Protected{KeptAlive: *scheduleKeepAlive(&x.KeepAlive, c, r, f)}
	if x.Replaces != 0 {
		old, err := c.session(x.Replaces)
		if err != nil {
			return nil, err
		}
		if old != nil && old.over && old.Peer == r.Peer {
			old.protected = false
			c.putSession(x.Replaces, old)
		}
	}
	return out, c.ignoringLocks(machine.Root).eachHeldAtRoot(x.Session, heldRecall, func(k heldKind, n machine.Ino) (bool, error) {
		if k != heldRecall {
			return true, nil
		}
		out.Recalled = append(out.Recalled, n)
		return len(out.Recalled) == machine.MaxLeases, nil
	})
}

// lingers reports whether a session has expired and still keeps the files that it may have open.
func (c *change) lingers(id machine.SessionID, r *sessionRec) bool {
	if !r.over || !r.protected {
		return false
	}
	if r.wanted > c.at { // group time was rewound
		r.wanted, r.announced = c.at, 0
		c.putSession(id, r)
	}
	return c.at < r.wanted+machine.KeepOpen
}

// lapsed reports whether a lease is in nobody's way any more.
func (c *change) lapsed(l lease) (bool, error) {
	shared, err := loadShared[sessionRec](c.view, machine.ColSession, machine.BE64(uint64(l.session)), "session row")
	if err != nil || shared == nil || shared.over {
		return err == nil, err
	}
	if !shared.protected || l.write || l.recalled == 0 {
		return false, nil
	}
	r, err := c.holder(l.session)
	if err != nil || r == nil {
		return err == nil, err
	}
	return c.sessionTime() >= l.recalled+store.Time(r.Lease), nil
}
