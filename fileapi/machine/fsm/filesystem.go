package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyFormat(x *machine.Format, c *change) (machine.Wirer, error) {
	_, err := c.filesystem()
	if err == nil {
		n, err := c.inode(machine.Root)
		if err != nil {
			return nil, err
		}
		return &n.Attr, nil
	}
	if store.ReasonOf(err) != machine.ReasonStale {
		return nil, err
	}
	n := &inode{changed: true}
	n.Attr = machine.Attr{
		Ino: machine.Root, Type: machine.TypeDir, Mode: x.Mode, UID: x.UID, GID: x.GID, Links: 2, Parent: machine.Root, Version: 1, Data: 1,
		Mtime: c.now, Ctime: c.now, Atime: c.now, Btime: c.now,
	}
	n.Next, n.Cookie = machine.Root+1, firstCookie
	c.inodes = append(c.inodes, n)
	c.chargeUser(x.UID, 0, 1)
	c.fs = &fsRec{block: uint64(machine.Root >> machine.BlockBits), reaped: c.at, changed: true}
	return &n.Attr, nil
}

// limited makes sure that a new limit is held against all that is done from now on: see lendable.
func (c *change) limited(limit machine.Usage) error {
	if limit == (machine.Usage{}) {
		return nil
	}
	return c.settleAll()
}

func applySetLimit(x *machine.SetLimit, c *change) (machine.Wirer, error) {
	if err := c.postAll(); err != nil {
		return nil, err
	}
	d, err := c.dir(x.Dir)
	if err != nil {
		return nil, err
	}
	d.Limit, d.changed = x.Limit, true
	return nil, c.limited(x.Limit)
}

func applySetUserLimit(x *machine.SetUserLimit, c *change) (machine.Wirer, error) {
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
	r, err := load[userRec](v, machine.ColUser, machine.Root, machine.Be32(uid), "user row")
	if r == nil {
		r = &userRec{}
	}
	return r, err
}

func readSpace(x *machine.AskSpace, v view) (machine.Wirer, error) {
	d, err := v.inode(x.Dir)
	if err != nil {
		return nil, err
	}
	if err := d.Directory(); err != nil {
		return nil, err
	}
	used, err := v.usageBelow(d)
	return &machine.Space{Used: used, Limit: d.Limit}, err
}

func readUsers(x *machine.AskUsers, v view) (machine.Wirer, error) {
	out := &machine.Users{}
	err := v.walk(machine.ColUser, machine.Root, machine.Be32(x.From), func(suffix, value []byte) (bool, error) {
		var r userRec
		err := machine.DecodeRow(value, &r, "user row")
		out.List = append(out.List, machine.User{UID: suffix32(suffix), Space: machine.Space{Used: r.used, Limit: r.limit}})
		return len(out.List) == int(x.Max), err
	})
	if err != nil {
		return nil, err
	}
	out.List, err = v.addDeltas(out.List, x.From, len(out.List) == 0 || len(out.List) < int(x.Max))
	out.List = out.List[:min(len(out.List), int(x.Max))]
	return out, err
}
