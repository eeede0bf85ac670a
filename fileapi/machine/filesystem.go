package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Format makes the root directory of a filesystem. One that is there stays.
type Format struct {
	Mode uint16
	UID  uint32
	GID  uint32
}

func (x *Format) wire(c *wire.Coder) {
	wire.Upto(c, &x.Mode, ModeAll)
	wire.Uvarint(c, &x.UID)
	wire.Uvarint(c, &x.GID)
}

func (x *Format) apply(c *change) (wirer, error) {
	_, err := c.filesystem()
	if err == nil {
		n, err := c.inode(Root)
		if err != nil {
			return nil, err
		}
		return &n.Attr, nil
	}
	if store.ReasonOf(err) != ReasonStale {
		return nil, err
	}
	n := &inode{changed: true}
	n.Attr = Attr{
		Ino: Root, Type: TypeDir, Mode: x.Mode, UID: x.UID, GID: x.GID, Links: 2, Parent: Root, Version: 1, Data: 1,
		Mtime: c.now, Ctime: c.now, Atime: c.now, Btime: c.now,
	}
	n.next, n.cookie = Root+1, firstCookie
	c.inodes = append(c.inodes, n)
	c.chargeUser(x.UID, 0, 1)
	c.fs = &fsRec{block: uint64(Root >> blockBits), reaped: c.at, changed: true}
	return &n.Attr, nil
}

// limited makes sure that a new limit is held against all that is done from now on: see lendable.
func (c *change) limited(limit Usage) error {
	if limit == (Usage{}) {
		return nil
	}
	return c.settleAll()
}

// SetLimit sets how much there may be below a directory; below the root, in the
// filesystem. What is there already stays.
type SetLimit struct {
	Dir   Ino
	Limit Usage // 0: none
}

func (x *SetLimit) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Dir)
	x.Limit.wire(c)
}

func (x *SetLimit) apply(c *change) (wirer, error) {
	if err := c.postAll(); err != nil {
		return nil, err
	}
	d, err := c.dir(x.Dir)
	if err != nil {
		return nil, err
	}
	d.limit, d.changed = x.Limit, true
	return nil, c.limited(x.Limit)
}

// SetUserLimit sets how much the inodes of a user may take.
type SetUserLimit struct {
	UID   uint32
	Limit Usage // 0: none
}

func (x *SetUserLimit) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.UID)
	x.Limit.wire(c)
}

func (x *SetUserLimit) apply(c *change) (wirer, error) {
	if _, err := c.filesystem(); err != nil {
		return nil, err
	}
	if err := c.postAll(); err != nil {
		return nil, err
	}
	r, err := c.user(x.UID)
	if err != nil {
		return nil, err
	}
	r.limit = x.Limit
	c.putUser(x.UID, r)
	return nil, c.limited(x.Limit)
}

// user reads what a user's inodes take.
func (v view) user(uid uint32) (*userRec, error) {
	r, err := load[userRec](v, colUser, Root, be32(uid), "user row")
	if r == nil {
		r = &userRec{}
	}
	return r, err
}

// Space is what is used of something, and its limit.
type Space struct{ Used, Limit Usage }

func (s *Space) wire(c *wire.Coder) {
	s.Used.wire(c)
	s.Limit.wire(c)
}

// askSpace asks for what is below a directory.
type askSpace struct{ Dir Ino }

func (x *askSpace) wire(c *wire.Coder) { wire.Uvarint(c, &x.Dir) }

func (x *askSpace) read(v view) (wirer, error) {
	d, err := v.inode(x.Dir)
	if err != nil {
		return nil, err
	}
	if err := d.directory(); err != nil {
		return nil, err
	}
	used, err := v.usageBelow(d)
	return &Space{used, d.limit}, err
}

// User is what the inodes of a user take.
type User struct {
	UID uint32
	Space
}

// Users are the users who own anything or have a limit.
type Users struct{ List []User }

func (l *Users) wire(c *wire.Coder) {
	wire.List(c, &l.List, MaxPage, func(u *User) {
		wire.Uvarint(c, &u.UID)
		u.Space.wire(c)
	})
}

// askUsers lists users, from one on.
type askUsers struct {
	From uint32
	Max  uint32
}

func (x *askUsers) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.From)
	wire.Upto(c, &x.Max, MaxPage)
}

func (x *askUsers) read(v view) (wirer, error) {
	out := &Users{}
	err := v.walk(colUser, Root, be32(x.From), func(suffix, value []byte) (bool, error) {
		var r userRec
		err := decodeRow(value, &r, "user row")
		out.List = append(out.List, User{suffix32(suffix), Space{r.used, r.limit}})
		return len(out.List) == int(x.Max), err
	})
	if err != nil {
		return nil, err
	}
	out.List, err = v.addDebts(out.List, x.From, len(out.List) == 0 || len(out.List) < int(x.Max))
	out.List = out.List[:min(len(out.List), int(x.Max))]
	return out, err
}
