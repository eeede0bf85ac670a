package machine

import (
	"strings"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// valueRec is the value of an extended attribute.
//
// Format 1: u8 format | value.
type valueRec struct{ value []byte }

func (r *valueRec) wire(c *wire.Coder) { c.Bytes(&r.value, MaxXattr) }

// SetXattr sets an extended attribute, or removes it. ACLs are set so, in the
// form that Linux has for them, and the mode follows them.
type SetXattr struct {
	Caller
	Ino    Ino
	Name   string
	Value  []byte
	Remove bool
	// Create refuses an attribute that is there, Replace one that is not.
	Create  bool
	Replace bool
}

func (x *SetXattr) wire(c *wire.Coder) {
	x.Caller.wire(c)
	wire.Uvarint(c, &x.Ino)
	c.Str(&x.Name, maxText)
	c.Bytes(&x.Value, 1<<20)
	c.Bool(&x.Remove)
	c.Bool(&x.Create)
	c.Bool(&x.Replace)
}

func (x *SetXattr) apply(c *change) (wirer, error) {
	n, err := c.inode(x.Ino)
	if err != nil {
		return nil, err
	}
	if err := x.check(c, n); err != nil {
		return nil, err
	}
	old, err := load[valueRec](c.view, colXattr, x.Ino, []byte(x.Name), "attribute row")
	switch {
	case err != nil:
		return nil, err
	case old != nil && x.Create:
		return nil, refuse(store.KindExists, ReasonExists, "%s of %v", x.Name, x.Ino)
	case old == nil && (x.Remove && !isACL(x.Name) || x.Replace):
		return nil, noXattr(x.Ino, x.Name)
	}
	if isACL(x.Name) {
		err = x.setACL(c, n)
	} else {
		err = x.set(c, n)
	}
	if err != nil {
		return nil, err
	}
	return &n.Attr, c.alter(n)
}

func noXattr(n Ino, name string) error {
	return refuse(store.KindNotFound, ReasonXattr, "%s of %v", name, n)
}

func isACL(name string) bool { return name == xattrAccess || name == xattrDefault }

// check applies the rules of the namespaces. Of "security.", what the kernel does
// not decide itself is for the superuser.
func (x *SetXattr) check(c *change, n *inode) error {
	space, rest, _ := strings.Cut(x.Name, ".")
	switch {
	case len(x.Name) > MaxXattrName:
		return refuse(store.KindTooLarge, ReasonXattrSize, "name of %d bytes", len(x.Name))
	case len(x.Value) > MaxXattr:
		return refuse(store.KindTooLarge, ReasonXattrSize, "%s of %d bytes", x.Name, len(x.Value))
	case isACL(x.Name):
		if n.Type == TypeSymlink {
			return refuse(store.KindInvalid, ReasonSupport, "%s of a %v", x.Name, n.Type)
		}
		return x.owns(&n.Attr)
	case rest == "":
		return refuse(store.KindInvalid, ReasonSupport, "attribute %q", x.Name)
	case space == "user" && n.Type != TypeFile && n.Type != TypeDir:
		return refuse(store.KindDenied, ReasonOwner, "%s of a %v", x.Name, n.Type)
	case space == "user" && n.Type == TypeDir && n.Mode&ModeSticky != 0:
		if err := x.owns(&n.Attr); err != nil {
			return err
		}
		return c.may(c.who, &n.inodeRec, MayWrite)
	case space == "user":
		return c.may(c.who, &n.inodeRec, MayWrite)
	case space != "trusted" && space != "security":
		return refuse(store.KindInvalid, ReasonSupport, "attribute %q", x.Name)
	case !x.super():
		return refuse(store.KindDenied, ReasonOwner, "%s for user %d", x.Name, x.UID)
	}
	return nil
}

func (x *SetXattr) set(c *change, n *inode) error {
	if x.Remove {
		c.delete(colXattr, n.Ino, []byte(x.Name))
		return nil
	}
	used := len(x.Name) + len(x.Value)
	if n.flags&flagXattr != 0 {
		err := c.walk(colXattr, n.Ino, nil, func(suffix, value []byte) (bool, error) {
			if string(suffix) != x.Name {
				used += len(suffix) + len(value)
			}
			return false, nil
		})
		if err != nil {
			return err
		}
	}
	if used > MaxXattrs {
		return refuse(store.KindNoSpace, ReasonXattrSpace, "attributes of %v", x.Ino)
	}
	n.flags, n.Plain = n.flags|flagXattr, false
	c.put(colXattr, n.Ino, []byte(x.Name), &valueRec{x.Value})
	return nil
}

// setACL stores an ACL if it says more than the mode, which follows it.
func (x *SetXattr) setACL(c *change, n *inode) error {
	flag := flagACL
	if x.Name == xattrDefault {
		flag = flagDefault
	}
	if x.Remove || len(x.Value) == 4 {
		n.flags &^= flag
		c.delete(colXattr, n.Ino, []byte(x.Name))
		return nil
	}
	a, err := parseACL(x.Value)
	if err != nil {
		return err
	}
	if flag == flagDefault && n.Type != TypeDir {
		return refuse(store.KindDenied, ReasonAccess, "%s of a %v", x.Name, n.Type)
	}
	if flag == flagACL {
		n.Mode = n.Mode&^ModePerm | a.mode()
		if !x.super() && !x.in(n.GID) {
			n.Mode &^= ModeSetGID
		}
		if a.minimal() {
			n.flags &^= flag
			c.delete(colXattr, n.Ino, []byte(x.Name))
			return nil
		}
	}
	n.flags, n.Plain = n.flags|flag|flagXattr, false
	c.put(colXattr, n.Ino, []byte(x.Name), &valueRec{a.format()})
	return nil
}

// AsChmod returns the command that does the same to an inode, nil if there is none. That is so if it
// has no ACL, before and after: `cp -a` sets every mode in this way.
func (x *SetXattr) AsChmod(a *Attr) *SetAttr {
	if !isACL(x.Name) || !a.Plain || a.Type == TypeSymlink || a.Mode&ModeSetGID != 0 || x.Create || x.Replace {
		return nil
	}
	chmod := &SetAttr{Caller: x.Caller, Ino: x.Ino, Set: SetMode, Mode: a.Mode}
	if x.Remove {
		return chmod
	}
	list, err := parseACL(x.Value)
	if err != nil || x.Name != xattrAccess || !list.minimal() {
		return nil
	}
	chmod.Mode = a.Mode&^ModePerm | list.mode()
	return chmod
}

// Xattr is an extended attribute.
type Xattr struct {
	Name  string
	Value []byte
}

// Xattrs are the attributes of an inode, in the order of their names.
type Xattrs struct{ List []Xattr }

func (l *Xattrs) wire(c *wire.Coder) { wireXattrs(c, &l.List) }

func wireXattrs(c *wire.Coder, l *[]Xattr) {
	wire.List(c, l, MaxXattrs, func(x *Xattr) {
		c.Str(&x.Name, MaxXattrName)
		c.Bytes(&x.Value, MaxXattr)
	})
}

// askXattrs reads one attribute, or all. Reading those of "user." needs read
// permission, and those of "trusted." only the superuser sees.
type askXattrs struct {
	Caller
	Ino  Ino
	Name string // empty: all
}

func (x *askXattrs) wire(c *wire.Coder) {
	x.Caller.wire(c)
	wire.Uvarint(c, &x.Ino)
	c.Str(&x.Name, maxText)
}

func (x *askXattrs) read(v view) (wirer, error) {
	r, err := v.inode(x.Ino)
	if err != nil {
		return nil, err
	}
	if x.Name != "" {
		return x.one(v, r)
	}
	out := &Xattrs{}
	if r.flags&flagXattr == 0 {
		return out, nil
	}
	return out, v.walk(colXattr, x.Ino, nil, func(suffix, value []byte) (bool, error) {
		var rec valueRec
		if err := decodeRow(value, &rec, "attribute row"); err != nil {
			return true, err
		}
		if x.super() || !strings.HasPrefix(string(suffix), "trusted.") {
			out.List = append(out.List, Xattr{string(suffix), rec.value})
		}
		return false, nil
	})
}

func (x *askXattrs) one(v view, r *inodeRec) (wirer, error) {
	if strings.HasPrefix(x.Name, "user.") {
		if err := v.may(x.caller(), r, MayRead); err != nil {
			return nil, err
		}
	}
	if r.flags&flagXattr == 0 || strings.HasPrefix(x.Name, "trusted.") && !x.super() {
		return nil, noXattr(x.Ino, x.Name)
	}
	rec, err := load[valueRec](v, colXattr, x.Ino, []byte(x.Name), "attribute row")
	if err != nil {
		return nil, err
	}
	if rec == nil {
		return nil, noXattr(x.Ino, x.Name)
	}
	return &Xattrs{[]Xattr{{x.Name, rec.value}}}, nil
}
