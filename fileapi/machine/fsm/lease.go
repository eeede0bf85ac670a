package fsm

import (
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// leaseRec is who may cache an inode: several sessions to read it, or one to write
// to it. A lease on a directory covers its entries, absent ones too.
//
// Format 1: u8 format | uvarint leases, each uvarint session, write, recalled ms.
type leaseRec struct{ leases []lease }

type lease struct {
	session  machine.SessionID
	write    bool
	recalled store.Time // when somebody wanted it back; 0: nobody does
}

func (r *leaseRec) Wire(c *wire.Coder) {
	wire.List(c, &r.leases, machine.MaxPage, func(l *lease) {
		wire.Uvarint(c, &l.session)
		c.Bool(&l.write)
		wire.Uvarint(c, &l.recalled)
	})
}

func (r *leaseRec) of(s machine.SessionID) int {
	return slices.IndexFunc(r.leases, func(l lease) bool { return l.session == s })
}

func (v view) leases(n machine.Ino) (*leaseRec, error) {
	r, err := load[leaseRec](v, machine.ColLease, n, nil, "lease row")
	if r == nil {
		r = &leaseRec{}
	}
	return r, err
}

// leasesOf returns the leases on an inode as the command has left them.
func (c *change) leasesOf(x *inode) (r *leaseRec, err error) {
	if x.leases == nil && x.Flags&machine.FlagLease == 0 {
		x.leases = &leaseRec{}
	}
	if x.leases == nil {
		x.leases, err = c.leases(x.Ino)
	}
	return x.leases, err
}

// putLeases stores the leases on an inode, and in it whether there are any.
func (c *change) putLeases(x *inode, r *leaseRec) {
	was := x.Flags
	x.leases = r
	x.Flags &^= machine.FlagLease | machine.FlagWriter
	if len(r.leases) == 0 {
		c.delete(machine.ColLease, x.Ino, nil)
	} else {
		x.Flags |= machine.FlagLease
		c.put(machine.ColLease, x.Ino, nil, r)
	}
	if slices.ContainsFunc(r.leases, func(l lease) bool { return l.write }) {
		x.Flags |= machine.FlagWriter
	}
	x.Lent = x.Flags&machine.FlagWriter != 0
	x.changed = x.changed || x.Flags != was
	switch {
	case x.Lent:
		c.hold(nobodys, heldLease, x.Ino)
	case was&machine.FlagWriter != 0:
		c.letGo(nobodys, heldLease, x.Ino)
	}
}

// contest notes an inode whose lease others have, if the caller wants to change
// it.
func (c *change) contest(x *inode) error { return c.want(x, true) }

// want notes an inode if others have leases on it that are in the way of reading
// or writing.
func (c *change) want(x *inode, write bool) error {
	if x.Flags&machine.FlagLease == 0 || slices.Contains(c.recalls, x) {
		return nil
	}
	r, err := c.leasesOf(x)
	if err != nil {
		return err
	}
	for _, l := range r.leases {
		if l.session == c.who.Session || !write && !l.write {
			continue
		}
		lapsed, err := c.lapsed(l)
		if err != nil {
			return err
		}
		if !lapsed {
			c.recalls = append(c.recalls, x)
			x.write = write
			return nil
		}
	}
	return nil
}

// recall drops all that the command has collected, and asks for the leases that
// were in its way. A session that is silent loses everything. So does one that keeps
// a lease for longer than its own, unless it is protected.
func (c *change) recall() error {
	wanted := c.recalls
	c.rows, c.inodes, c.fs = nil, nil, nil
	for _, x := range wanted {
		r, err := c.leases(x.Ino)
		if err != nil {
			return err
		}
		for i := range r.leases {
			l := &r.leases[i]
			if l.session == c.who.Session || !x.write && !l.write {
				continue
			}
			if err := c.recallOne(x.Ino, l); err != nil {
				return err
			}
		}
		c.put(machine.ColLease, x.Ino, nil, r)
	}
	if c.fs != nil && c.fs.changed {
		c.put(machine.ColFS, machine.Root, nil, c.fs)
	}
	return c.write()
}

func (c *change) recallOne(n machine.Ino, l *lease) error {
	s, err := c.holder(l.session)
	if err != nil || s == nil || s.over {
		return err
	}
	if l.recalled == 0 {
		l.recalled = c.sessionTime()
		c.tell(l.session, heldRecall, n)
	}
	if !s.protected && c.sessionTime() >= l.recalled+store.Time(s.Lease) {
		return c.end(l.session, s)
	}
	_, err = c.press(l.session)
	return err
}

func applyLease(x *machine.Lease, c *change) (machine.Wirer, error) {
	out := &machine.Leased{}
	if s, err := c.snapshots(); err != nil || s.replica { // which changes without asking
		return out, err
	}
	for _, no := range x.Inos {
		n, err := c.inode(no)
		if store.ReasonOf(err) == machine.ReasonStale && len(x.Inos) > 1 {
			continue
		}
		if err == nil {
			err = c.want(n, x.Write)
		}
		if err != nil {
			return nil, err
		}
		if len(c.recalls) > 0 {
			if len(x.Inos) == 1 && !x.Write {
				return nil, nil
			}
			c.recalls = nil
			continue
		}
		if x.Write {
			switch ok, err := c.lendable(n); {
			case err != nil:
				return nil, err
			case !ok:
				continue
			}
		}
		err = grantLease(x, c, n)
		if store.ReasonOf(err) == machine.ReasonLocks && len(x.Inos) > 1 {
			continue
		}
		if err != nil {
			return nil, err
		}
		out.Granted = append(out.Granted, n.Attr)
	}
	return out, nil
}

// grantLease notes the lease. What others have has lapsed, unless all of them read.
func grantLease(x *machine.Lease, c *change, n *inode) error {
	r, err := c.leasesOf(n)
	if err != nil {
		return err
	}
	l := lease{session: x.Session, write: x.Write}
	if i := r.of(x.Session); i >= 0 && (x.Write || !r.leases[i].write) {
		l.recalled = r.leases[i].recalled // asking again is no way to keep it
	}
	r.leases = slices.DeleteFunc(r.leases, func(l lease) bool { return x.Write || l.session == x.Session })
	r.leases = append(r.leases, l)
	if len(r.leases) > machine.MaxPage {
		return machine.Refuse(store.KindTooLarge, machine.ReasonLocks, "leases on %v", n.Ino)
	}
	c.putLeases(n, r)
	c.hold(x.Session, heldLease, n.Ino)
	return nil
}

func applyYield(x *machine.Yield, c *change) (machine.Wirer, error) {
	if err := c.alive(x.Session); err != nil {
		return nil, err
	}
	for _, n := range x.Inos {
		c.letGo(x.Session, heldRecall, n)
		if err := c.dropLease(n, x.Session); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// dropLease takes a session's lease on an inode away.
func (c *change) dropLease(n machine.Ino, s machine.SessionID) error {
	c.letGo(s, heldLease, n)
	x, err := c.inode(n)
	if store.ReasonOf(err) == machine.ReasonStale {
		return nil
	}
	if err != nil || x.Flags&machine.FlagLease == 0 {
		return err
	}
	r, err := c.leasesOf(x)
	if err != nil {
		return err
	}
	if i := r.of(s); i >= 0 {
		r.leases = slices.Delete(r.leases, i, i+1)
		c.putLeases(x, r)
	}
	return nil
}

// dropLeases ends all leases on an inode that nobody can reach any more.
func (c *change) dropLeases(x *inode) {
	if x.Flags&machine.FlagLease != 0 {
		c.putLeases(x, &leaseRec{})
	}
}
