package machine

import (
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Set says which attributes a SetAttr sets.
type Set uint16

// The bits of a Set.
const (
	SetMode     Set = 1 << 0
	SetUID      Set = 1 << 1
	SetGID      Set = 1 << 2
	SetSize     Set = 1 << 3
	SetAtime    Set = 1 << 4 // to Atime
	SetMtime    Set = 1 << 5 // to Mtime
	SetAtimeNow Set = 1 << 6
	SetMtimeNow Set = 1 << 7
	setAll      Set = 1<<8 - 1

	setOwners = SetUID | SetGID
)

// SetAttr is chmod, chown, truncate and utimens, in one or together.
type SetAttr struct {
	Caller
	Ino  Ino
	Set  Set
	Mode uint16
	UID  uint32
	GID  uint32
	// Size cuts a file, or lets it end in a hole. Cutting more than 16 GiB away
	// takes several commands; [Client.SetAttr] sees to it.
	Size uint64
	// Opened says that the size is set through a file that was opened for writing,
	// so that no permission is needed now.
	Opened bool
	Atime  int64
	Mtime  int64
}

func (x *SetAttr) wire(c *wire.Coder) {
	x.Caller.wire(c)
	wire.Uvarint(c, &x.Ino)
	wire.Upto(c, &x.Set, setAll)
	wire.Upto(c, &x.Mode, ModeAll)
	wire.Uvarint(c, &x.UID)
	wire.Uvarint(c, &x.GID)
	wire.Uvarint(c, &x.Size)
	c.Bool(&x.Opened)
	wire.U64(c, &x.Atime)
	wire.U64(c, &x.Mtime)
}

func (x *SetAttr) apply(c *change) (wirer, error) {
	n, err := c.inode(x.Ino)
	if err != nil {
		return nil, err
	}
	if err := x.check(c, n); err != nil {
		return nil, err
	}
	if x.Set&SetSize != 0 {
		if err := c.truncate(n, x.Size); err != nil {
			return nil, err
		}
		c.dropPrivileges(n)
	}
	if x.Set&setOwners != 0 {
		x.chown(c, n)
	}
	if x.Set&SetMode != 0 {
		if err := x.chmod(c, n); err != nil {
			return nil, err
		}
	}
	if err := c.alter(n); err != nil {
		return nil, err
	}
	x.times(&n.Attr, c.now)
	return &n.Attr, nil
}

// Expect changes attributes to what x will make of them. It returns false, and changes nothing, if
// more than attributes decides, or if x will be refused.
func (x *SetAttr) Expect(a *Attr, now int64) bool {
	ask, err := x.allowed(a)
	if x.Set&SetSize != 0 || !a.Plain || a.Links == 0 || ask || err != nil {
		return false
	}
	if x.Set&setOwners != 0 {
		x.owners(a)
	}
	if x.Set&SetMode != 0 {
		x.mode(a)
	}
	a.Ctime = now
	x.times(a, now)
	return true
}

// check applies the rules of who may set what.
func (x *SetAttr) check(c *change, n *inode) error {
	if x.Set&SetSize != 0 {
		switch {
		case n.Type == TypeDir:
			return refuse(store.KindInvalid, ReasonIsDir, "%v", x.Ino)
		case n.Type != TypeFile:
			return refuse(store.KindInvalid, ReasonType, "%v is a %v", x.Ino, n.Type)
		case x.Size > MaxSize:
			return refuse(store.KindTooLarge, ReasonSize, "%v to %d bytes", x.Ino, x.Size)
		}
		if err := c.may(c.who, &n.inodeRec, MayWrite); err != nil && !x.Opened {
			return err
		}
	}
	ask, err := x.allowed(&n.Attr)
	if ask {
		err = c.may(c.who, &n.inodeRec, MayWrite)
	}
	return err
}

// allowed checks what only the owner may set. If ask is true, so may those who may write.
func (x *SetAttr) allowed(a *Attr) (ask bool, err error) {
	if x.super() {
		return false, nil
	}
	own := x.Caller.UID == a.UID
	switch {
	case x.Set&(SetMode|SetAtime|SetMtime) != 0 && !own,
		x.Set&SetUID != 0 && (!own || x.UID != a.UID),
		x.Set&SetGID != 0 && (!own || x.GID != a.GID && !x.in(x.GID)):
		return false, refuse(store.KindDenied, ReasonOwner, "%v for user %d", x.Ino, x.Caller.UID)
	}
	return x.Set&(SetAtimeNow|SetMtimeNow) != 0 && !own, nil
}

// chown changes owner and group, and for whom the inode counts.
func (x *SetAttr) chown(c *change, n *inode) {
	was := n.UID
	if x.owners(&n.Attr); n.UID != was && n.counted() {
		bytes := int64(n.Mapped)
		c.chargeUser(was, -bytes, -1)
		c.chargeUser(n.UID, bytes, 1)
	}
}

// owners changes owner and group. A file loses its set-id bits, whoever asks.
func (x *SetAttr) owners(a *Attr) {
	a.DropSetID(x.caller())
	if x.Set&SetUID != 0 {
		a.UID = x.UID
	}
	if x.Set&SetGID != 0 {
		a.GID = x.GID
	}
}

// dropPrivileges takes the set-id bits from a file whose data anybody but the
// superuser changes.
func (c *change) dropPrivileges(n *inode) {
	if !c.who.super() {
		n.DropSetID(c.who)
	}
}

// DropSetID takes the set-id bits from what is no directory, as writing by who does if
// that is not the superuser. The set-group-id bit of a file that the group may not execute
// is for mandatory locks, and those who could set it keep it.
func (a *Attr) DropSetID(who *Caller) {
	if a.Type == TypeDir {
		return
	}
	a.Mode &^= ModeSetUID
	if a.Mode&0o010 != 0 || !who.super() && !who.in(a.GID) {
		a.Mode &^= ModeSetGID
	}
}

// chmod sets the mode, and an ACL's entries with it.
func (x *SetAttr) chmod(c *change, n *inode) error {
	x.mode(&n.Attr)
	if n.flags&flagACL == 0 {
		return nil
	}
	a, err := c.acl(n.Ino, xattrAccess)
	if err != nil {
		return err
	}
	a.setMode(n.Mode)
	c.put(colXattr, n.Ino, []byte(xattrAccess), &valueRec{a.format()})
	return nil
}

// mode sets the mode. Only members of a group may make programs run as the group.
func (x *SetAttr) mode(a *Attr) {
	a.Mode = x.Mode
	if !x.super() && !x.in(a.GID) {
		a.Mode &^= ModeSetGID
	}
}

func (x *SetAttr) times(a *Attr, now int64) {
	switch {
	case x.Set&SetAtime != 0:
		a.Atime = x.Atime
	case x.Set&SetAtimeNow != 0:
		a.Atime = now
	}
	switch {
	case x.Set&SetMtime != 0:
		a.Mtime = x.Mtime
	case x.Set&SetMtimeNow != 0:
		a.Mtime = now
	}
}
