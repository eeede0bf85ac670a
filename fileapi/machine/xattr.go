package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// ValueRec is the value of an extended attribute.
//
// Format 1: u8 format | value.
type ValueRec struct{ Value []byte }

func (r *ValueRec) Wire(c *wire.Coder) { c.Bytes(&r.Value, MaxXattr) }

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

func (x *SetXattr) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Ino)
	c.Str(&x.Name, MaxText)
	c.Bytes(&x.Value, 1<<20)
	c.Bool(&x.Remove)
	c.Bool(&x.Create)
	c.Bool(&x.Replace)
}

func NoXattr(n Ino, name string) error {
	return Refuse(store.KindNotFound, ReasonXattr, "%s of %v", name, n)
}

func IsACL(name string) bool { return name == XattrAccess || name == XattrDefault }

// AsChmod returns the command that does the same to an inode, nil if there is none. That is so if it
// has no ACL, before and after: `cp -a` sets every mode in this way.
func (x *SetXattr) AsChmod(a *Attr) *SetAttr {
	if !IsACL(x.Name) || !a.Plain || a.Type == TypeSymlink || a.Mode&ModeSetGID != 0 || x.Create || x.Replace {
		return nil
	}
	chmod := &SetAttr{Caller: x.Caller, Ino: x.Ino, Set: SetMode, Mode: a.Mode}
	if x.Remove {
		return chmod
	}
	list, err := ParseACL(x.Value)
	if err != nil || x.Name != XattrAccess || !list.Minimal() {
		return nil
	}
	chmod.Mode = a.Mode&^ModePerm | list.Mode()
	return chmod
}

// Xattr is an extended attribute.
type Xattr struct {
	Name  string
	Value []byte
}

// Xattrs are the attributes of an inode, in the order of their names.
type Xattrs struct{ List []Xattr }

func (l *Xattrs) Wire(c *wire.Coder) { wireXattrs(c, &l.List) }

func wireXattrs(c *wire.Coder, l *[]Xattr) {
	wire.List(c, l, MaxXattrs, func(x *Xattr) {
		c.Str(&x.Name, MaxXattrName)
		c.Bytes(&x.Value, MaxXattr)
	})
}

// AskXattrs reads one attribute, or all. Reading those of "user." needs read
// permission, and those of "trusted." only the superuser sees.
type AskXattrs struct {
	Caller
	Ino  Ino
	Name string // empty: all
}

func (x *AskXattrs) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Ino)
	c.Str(&x.Name, MaxText)
}
