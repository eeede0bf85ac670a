package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applySetAttr(x *machine.SetAttr, c *change) (machine.Wirer, error) {
	n, err := c.inode(x.Ino)
	if err != nil {
		return nil, err
	}
	if err := checkSetAttr(x, c, n); err != nil {
		return nil, err
	}
	if x.Set&machine.SetSize != 0 {
		if err := c.truncate(n, x.Size); err != nil {
			return nil, err
		}
		c.dropPrivileges(n)
	}
	if x.Set&machine.SetOwners != 0 {
		chown(x, c, n)
	}
	if x.Set&machine.SetMode != 0 {
		if err := chmod(x, c, n); err != nil {
			return nil, err
		}
	}
	if err := c.alter(n); err != nil {
		return nil, err
	}
	x.Times(&n.Attr, c.now)
	return &n.Attr, nil
}

// checkSetAttr applies the rules of who may set what.
func checkSetAttr(x *machine.SetAttr, c *change, n *inode) error {
	if x.Set&machine.SetSize != 0 {
		switch {
		case n.Type == machine.TypeDir:
			return machine.Refuse(store.KindInvalid, machine.ReasonIsDir, "%v", x.Ino)
		case n.Type != machine.TypeFile:
			return machine.Refuse(store.KindInvalid, machine.ReasonType, "%v is a %v", x.Ino, n.Type)
		case x.Size > machine.MaxSize:
			return machine.Refuse(store.KindTooLarge, machine.ReasonSize, "%v to %d bytes", x.Ino, x.Size)
		}
		if err := c.may(c.who, &n.InodeRec, machine.MayWrite); err != nil && !x.Opened {
			return err
		}
	}
	ask, err := x.Allowed(&n.Attr)
	if ask {
		err = c.may(c.who, &n.InodeRec, machine.MayWrite)
	}
	return err
}

// chown changes owner and group, and for whom the inode counts.
func chown(x *machine.SetAttr, c *change, n *inode) {
	was := n.UID
	if x.Owners(&n.Attr); n.UID != was && n.Counted() {
		bytes := int64(n.Mapped)
		c.chargeUser(was, -bytes, -1)
		c.chargeUser(n.UID, bytes, 1)
	}
}

// dropPrivileges takes the set-id bits from a file whose data anybody but the
// superuser changes.
func (c *change) dropPrivileges(n *inode) {
	if !c.who.Super() {
		n.DropSetID(c.who)
	}
}

// chmod sets the mode, and an ACL's entries with it.
func chmod(x *machine.SetAttr, c *change, n *inode) error {
	x.NewMode(&n.Attr)
	if n.Flags&machine.FlagACL == 0 {
		return nil
	}
	a, err := c.acl(n.Ino, machine.XattrAccess)
	if err != nil {
		return err
	}
	a.SetMode(n.Mode)
	c.put(machine.ColXattr, n.Ino, []byte(machine.XattrAccess), &machine.ValueRec{Value: a.Format()})
	return nil
}
