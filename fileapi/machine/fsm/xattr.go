package fsm

import (
	"bytes"
	"strings"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applySetXattr(x *machine.SetXattr, c *change) (machine.Wirer, error) {
	n, err := c.inode(x.Ino)
	if err != nil {
		return nil, err
	}
	if err := checkSetXattr(x, c, n); err != nil {
		return nil, err
	}
	old, err := load[machine.ValueRec](c.view, machine.ColXattr, x.Ino, []byte(x.Name), "attribute row")
	switch {
	case err != nil:
		return nil, err
	case old != nil && x.Create:
		return nil, machine.Refuse(store.KindExists, machine.ReasonExists, "%s of %v", x.Name, x.Ino)
	case old == nil && (x.Remove && !machine.IsACL(x.Name) || x.Replace):
		return nil, machine.NoXattr(x.Ino, x.Name)
	}
	if machine.IsACL(x.Name) {
		err = setACL(x, c, n)
	} else {
		err = setXattr(x, c, n)
	}
	if err != nil {
		return nil, err
	}
	return &n.Attr, c.alter(n)
}

// checkSetXattr applies the rules of the namespaces. Of "security.", what the kernel does
// not decide itself is for the superuser.
func checkSetXattr(x *machine.SetXattr, c *change, n *inode) error {
	space, rest, _ := strings.Cut(x.Name, ".")
	switch {
	case len(x.Name) > machine.MaxXattrName:
		return machine.Refuse(store.KindTooLarge, machine.ReasonXattrSize, "name of %d bytes", len(x.Name))
	case len(x.Value) > machine.MaxXattr:
		return machine.Refuse(store.KindTooLarge, machine.ReasonXattrSize, "%s of %d bytes", x.Name, len(x.Value))
	case machine.IsACL(x.Name):
		if n.Type == machine.TypeSymlink {
			return machine.Refuse(store.KindInvalid, machine.ReasonSupport, "%s of a %v", x.Name, n.Type)
		}
		return x.Owns(&n.Attr)
	case rest == "":
		return machine.Refuse(store.KindInvalid, machine.ReasonSupport, "attribute %q", x.Name)
	case space == "user" && n.Type != machine.TypeFile && n.Type != machine.TypeDir:
		return machine.Refuse(store.KindDenied, machine.ReasonOwner, "%s of a %v", x.Name, n.Type)
	case space == "user" && n.Type == machine.TypeDir && n.Mode&machine.ModeSticky != 0:
		if err := x.Owns(&n.Attr); err != nil {
			return err
		}
		return c.may(c.who, &n.InodeRec, machine.MayWrite)
	case space == "user":
		return c.may(c.who, &n.InodeRec, machine.MayWrite)
	case space != "trusted" && space != "security":
		return machine.Refuse(store.KindInvalid, machine.ReasonSupport, "attribute %q", x.Name)
	case !x.Super():
		return machine.Refuse(store.KindDenied, machine.ReasonOwner, "%s for user %d", x.Name, x.UID)
	}
	return nil
}

func setXattr(x *machine.SetXattr, c *change, n *inode) error {
	if x.Remove {
		c.delete(machine.ColXattr, n.Ino, []byte(x.Name))
		return nil
	}
	used := len(x.Name) + len(x.Value)
	if n.Flags&machine.FlagXattr != 0 {
		err := c.walk(machine.ColXattr, n.Ino, nil, func(suffix, value []byte) (bool, error) {
			if string(suffix) != x.Name {
				used += len(suffix) + len(value)
			}
			return false, nil
		})
		if err != nil {
			return err
		}
	}
	if used > machine.MaxXattrs {
		return machine.Refuse(store.KindNoSpace, machine.ReasonXattrSpace, "attributes of %v", x.Ino)
	}
	n.Flags, n.Plain = n.Flags|machine.FlagXattr, false
	c.put(machine.ColXattr, n.Ino, []byte(x.Name), &machine.ValueRec{Value: x.Value})
	return nil
}

// setACL stores an ACL if it says more than the mode, which follows it.
func setACL(x *machine.SetXattr, c *change, n *inode) error {
	flag := machine.FlagACL
	if x.Name == machine.XattrDefault {
		flag = machine.FlagDefault
	}
	if x.Remove || len(x.Value) == 4 {
		n.Flags &^= flag
		c.delete(machine.ColXattr, n.Ino, []byte(x.Name))
		return nil
	}
	a, err := machine.ParseACL(x.Value)
	if err != nil {
		return err
	}
	if flag == machine.FlagDefault && n.Type != machine.TypeDir {
		return machine.Refuse(store.KindDenied, machine.ReasonAccess, "%s of a %v", x.Name, n.Type)
	}
	if flag == machine.FlagACL {
		n.Mode = n.Mode&^machine.ModePerm | a.Mode()
		if !x.Super() && !x.In(n.GID) {
			n.Mode &^= machine.ModeSetGID
		}
		if a.Minimal() {
			n.Flags &^= flag
			c.delete(machine.ColXattr, n.Ino, []byte(x.Name))
			return nil
		}
	}
	n.Flags, n.Plain = n.Flags|flag|machine.FlagXattr, false
	c.put(machine.ColXattr, n.Ino, []byte(x.Name), &machine.ValueRec{Value: a.Format()})
	return nil
}

func readXattrs(x *machine.AskXattrs, v view) (machine.Wirer, error) {
	r, err := v.inode(x.Ino)
	if err != nil {
		return nil, err
	}
	if x.Name != "" {
		return oneXattr(x, v, r)
	}
	out := &machine.Xattrs{}
	if r.Flags&machine.FlagXattr == 0 {
		return out, nil
	}
	return out, v.walk(machine.ColXattr, x.Ino, nil, func(suffix, value []byte) (bool, error) {
		var rec machine.ValueRec
		if err := machine.DecodeRow(value, &rec, "attribute row"); err != nil {
			return true, err
		}
		if x.Super() || !strings.HasPrefix(string(suffix), "trusted.") {
			out.List = append(out.List, machine.Xattr{Name: string(suffix), Value: bytes.Clone(rec.Value)})
		}
		return false, nil
	})
}

func oneXattr(x *machine.AskXattrs, v view, r *machine.InodeRec) (machine.Wirer, error) {
	if strings.HasPrefix(x.Name, "user.") {
		if err := v.may(x.Sender(), r, machine.MayRead); err != nil {
			return nil, err
		}
	}
	if r.Flags&machine.FlagXattr == 0 || strings.HasPrefix(x.Name, "trusted.") && !x.Super() {
		return nil, machine.NoXattr(x.Ino, x.Name)
	}
	rec, err := load[machine.ValueRec](v, machine.ColXattr, x.Ino, []byte(x.Name), "attribute row")
	if err != nil {
		return nil, err
	}
	if rec == nil {
		return nil, machine.NoXattr(x.Ino, x.Name)
	}
	return &machine.Xattrs{List: []machine.Xattr{{Name: x.Name, Value: rec.Value}}}, nil
}
