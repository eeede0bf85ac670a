package fsm

import (
	"iter"
	"math"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// charge is a change of what is below a directory, and so below all above it.
type charge struct {
	dir           machine.Ino
	bytes, inodes int64
}

// charge notes that what is below a directory changes.
func (c *change) charge(dir machine.Ino, bytes, inodes int64) {
	for i := range c.charges {
		if x := &c.charges[i]; x.dir == dir {
			x.bytes, x.inodes = x.bytes+bytes, x.inodes+inodes
			return
		}
	}
	c.charges = append(c.charges, charge{dir, bytes, inodes})
}

// settle adds the charges to every directory up to the root, and then holds the
// totals that have grown against their limits. Leases on these directories stay:
// totals are no part of what they cover.
func (c *change) settle() error {
	c.recountGrown()
	for x := range growthFirst(c.charges) {
		if x.bytes == 0 && x.inodes == 0 {
			continue
		}
		for at := x.dir; ; {
			if owed, err := c.addPending(usageScope{dir: at}, x.bytes, x.inodes); err != nil {
				return err
			} else if owed {
				break
			}
			d, err := c.dir(at)
			if err != nil {
				return err
			}
			d.Below.Bytes += uint64(x.bytes)
			d.Below.Inodes += uint64(x.inodes)
			d.changed = true
			if at == machine.Root {
				break
			}
			at = d.Parent
		}
	}
	if err := c.settleUsers(); err != nil {
		return err
	}
	if err := c.checkLimits(); err != nil {
		return err
	}
	if err := c.settlePendingUsage(); err != nil {
		return err
	}
	for _, u := range c.owners {
		if u.changed {
			c.putUser(u.uid, &u.userRec)
		}
	}
	return nil
}

// growthFirst yields what charges add, and then what they take away. In another order a move
// would seem to make room for a moment, and its range would get a credit for that.
func growthFirst(charges []charge) iter.Seq[charge] {
	return func(yield func(charge) bool) {
		for _, x := range charges {
			if !yield(charge{x.dir, max(x.bytes, 0), max(x.inodes, 0)}) {
				return
			}
		}
		for _, x := range charges {
			if !yield(charge{x.dir, min(x.bytes, 0), min(x.inodes, 0)}) {
				return
			}
		}
	}
}

// excess is a total that has grown beyond its limit.
type excess struct {
	was   machine.Usage // for a kind that has grown, 0
	now   *machine.Usage
	limit machine.Usage
	err   error
}

// checkLimits fails if a total has grown beyond its limit, and not only by credits. A replica's users get what there is.
func (c *change) checkLimits() error {
	var all []excess
	note := func(was machine.Usage, now *machine.Usage, limit machine.Usage, err error) {
		x := excess{machine.Usage{Bytes: math.MaxUint64, Inodes: math.MaxUint64}, now, limit, err}
		if now.Bytes > was.Bytes {
			x.was.Bytes = 0
		}
		if now.Inodes > was.Inodes {
			x.was.Inodes = 0
		}
		all = append(all, x)
	}
	for _, d := range c.inodes {
		switch {
		case d.row == nil || !exceeds(d.row.Below, d.Below, d.Limit):
		case d.Ino == machine.Root:
			note(d.row.Below, &d.Below, d.Limit, machine.Hinted(machine.Refuse(store.KindNoSpace, machine.ReasonSpace, "filesystem"), "remove files, or raise the filesystem's limit"))
		default:
			note(d.row.Below, &d.Below, d.Limit, machine.Hinted(machine.Refuse(store.KindNoSpace, machine.ReasonQuota, "directory %v", d.Ino), "remove files below it, or raise its limit"))
		}
	}
	s, err := c.snapshots()
	if err != nil {
		return err
	}
	for _, u := range c.owners {
		if !s.replica && exceeds(u.was, u.used, u.limit) {
			note(u.was, &u.used, u.limit, machine.Hinted(machine.Refuse(store.KindNoSpace, machine.ReasonQuota, "user %d", u.uid), "remove files of the user, or raise the limit"))
		}
	}
	if len(all) > 0 {
		err = c.postPendingUsage()
	}
	for _, x := range all {
		if err == nil && exceeds(x.was, *x.now, x.limit) {
			err = c.unlessRemoving(x.err)
		}
	}
	return err
}

// exceeds reports whether something grew that is beyond its limit.
func exceeds(was, now, limit machine.Usage) bool {
	return limit.Bytes > 0 && now.Bytes > was.Bytes && now.Bytes > limit.Bytes ||
		limit.Inodes > 0 && now.Inodes > was.Inodes && now.Inodes > limit.Inodes
}

// userRec is what the inodes of one owner take.
//
// Format 1: u8 format | uvarint bytes, inodes | uvarint their limits, 0: none.
type userRec struct{ used, limit machine.Usage }

func (r *userRec) Wire(c *wire.Coder) {
	r.used.Wire(c)
	r.limit.Wire(c)
}

type userCharge struct {
	uid           uint32
	bytes, inodes int64
}

// chargeUser notes that what an owner's inodes take changes.
func (c *change) chargeUser(uid uint32, bytes, inodes int64) {
	for i := range c.users {
		if x := &c.users[i]; x.uid == uid {
			x.bytes, x.inodes = x.bytes+bytes, x.inodes+inodes
			return
		}
	}
	c.users = append(c.users, userCharge{uid, bytes, inodes})
}

// owner is a user's row that a command looks at.
type owner struct {
	userRec
	uid     uint32
	was     machine.Usage
	changed bool
}

// owner returns a user's row. Who asks again gets the same.
func (c *change) owner(uid uint32) (*owner, error) {
	for _, u := range c.owners {
		if u.uid == uid {
			return u, nil
		}
	}
	r, err := c.user(uid)
	u := &owner{userRec: *r, uid: uid, was: r.used}
	c.owners = append(c.owners, u)
	return u, err
}

// settleUsers adds the owners' charges to their rows.
func (c *change) settleUsers() error {
	for _, x := range c.users {
		if x.bytes == 0 && x.inodes == 0 {
			continue
		}
		if owed, err := c.addPending(usageScope{uid: x.uid}, x.bytes, x.inodes); err != nil {
			return err
		} else if owed {
			continue
		}
		u, err := c.owner(x.uid)
		if err != nil {
			return err
		}
		u.used.Add(x.bytes, x.inodes)
		u.changed = true
	}
	return nil
}

// putUser stores a user's row; one that says nothing goes.
func (c *change) putUser(uid uint32, r *userRec) {
	if *r == (userRec{}) {
		c.delete(machine.ColUser, machine.Root, machine.Be32(uid))
		return
	}
	c.put(machine.ColUser, machine.Root, machine.Be32(uid), r)
}

// grow changes how many bytes of a file are mapped.
func (c *change) grow(x *inode, bytes int64) {
	if bytes == 0 {
		return
	}
	x.Mapped += uint64(bytes)
	x.changed = true
	if x.Counted() {
		c.charge(x.Parent, bytes, 0)
		c.chargeUser(x.UID, bytes, 0)
	}
}

// weight is what an inode counts above it, with all below.
func (x *inode) weight() (bytes, inodes int64) {
	if !x.Counted() {
		return int64(x.Below.Bytes), int64(x.Below.Inodes)
	}
	return int64(x.Mapped + x.Below.Bytes), int64(x.Below.Inodes) + 1
}

// recharge moves what an inode counts to another directory.
func (c *change) recharge(x *inode, to machine.Ino) {
	if x.Parent == to {
		return
	}
	bytes, inodes := x.weight()
	c.charge(x.Parent, -bytes, -inodes)
	c.charge(to, bytes, inodes)
	x.Parent, x.changed = to, true
}
