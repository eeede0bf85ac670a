package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// may checks an access by permission bits or ACL: EACCES.
func (v view) may(who *machine.Caller, r *machine.InodeRec, want machine.Access) error {
	if who.MayBy(&r.Attr, want) {
		return nil
	}
	if who.Super() {
		return machine.Refuse(store.KindDenied, machine.ReasonAccess, "%v", r.Ino)
	}
	granted, err := v.granted(who, r, want)
	if err == nil && want&^granted != 0 {
		err = machine.Refuse(store.KindDenied, machine.ReasonAccess, "%v for user %d", r.Ino, who.UID)
	}
	return err
}

// granted returns what the bits that apply to the caller allow. The first class
// that he is in decides, though a later one may allow more.
func (v view) granted(who *machine.Caller, r *machine.InodeRec, want machine.Access) (machine.Access, error) {
	if who.UID != r.UID && r.Flags&machine.FlagACL != 0 {
		a, err := v.acl(r.Ino, machine.XattrAccess)
		if err != nil {
			return 0, err
		}
		return a.Granted(who, r, want), nil
	}
	return who.Bits(&r.Attr), nil
}

// acl reads a list as the command has left it: what is made in a directory that was made by
// the same command inherits from that.
func (c *change) acl(n machine.Ino, name string) (machine.ACL, error) {
	for i := range c.rows {
		if r := &c.rows[i]; r.col == machine.ColXattr && r.n == n && string(r.suffix) == name && r.value != nil {
			return machine.ParseACL(r.value.(*machine.ValueRec).Value)
		}
	}
	return c.view.acl(n, name)
}

// acl reads a list that the inode's flags say is there.
func (v view) acl(n machine.Ino, name string) (machine.ACL, error) {
	x, err := load[machine.ValueRec](v, machine.ColXattr, n, []byte(name), "attribute row")
	if err != nil {
		return nil, err
	}
	if x == nil {
		return nil, store.Errorf(store.KindCorrupt, "read access control list", "%v has no %s", n, name)
	}
	a, err := machine.ParseACL(x.Value)
	if err != nil {
		return nil, store.Errorf(store.KindCorrupt, "read access control list", "%v", n)
	}
	return a, nil
}
