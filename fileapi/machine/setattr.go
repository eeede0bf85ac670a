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
	SetAll      Set = 1<<8 - 1

	SetOwners = SetUID | SetGID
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

func (x *SetAttr) Wire(c *wire.Coder) {
	x.Caller.Wire(c)
	wire.Uvarint(c, &x.Ino)
	wire.Upto(c, &x.Set, SetAll)
	wire.Upto(c, &x.Mode, ModeAll)
	wire.Uvarint(c, &x.UID)
	wire.Uvarint(c, &x.GID)
	wire.Uvarint(c, &x.Size)
	c.Bool(&x.Opened)
	wire.U64(c, &x.Atime)
	wire.U64(c, &x.Mtime)
}

// Expect changes attributes to what x will make of them. It returns false, and changes nothing, if
// more than attributes decides, or if x will be refused.
func (x *SetAttr) Expect(a *Attr, now int64) bool {
	ask, err := x.Allowed(a)
	if x.Set&SetSize != 0 || !a.Plain || a.Links == 0 || ask || err != nil {
		return false
	}
	if x.Set&SetOwners != 0 {
		x.Owners(a)
	}
	if x.Set&SetMode != 0 {
		x.NewMode(a)
	}
	a.Ctime = now
	x.Times(a, now)
	return true
}

// Allowed checks what only the owner may set. If ask is true, so may those who may write.
func (x *SetAttr) Allowed(a *Attr) (ask bool, err error) {
	if x.Super() {
		return false, nil
	}
	own := x.Caller.UID == a.UID
	switch {
	case x.Set&(SetMode|SetAtime|SetMtime) != 0 && !own,
		x.Set&SetUID != 0 && (!own || x.UID != a.UID),
		x.Set&SetGID != 0 && (!own || x.GID != a.GID && !x.In(x.GID)):
		return false, Refuse(store.KindDenied, ReasonOwner, "%v for user %d", x.Ino, x.Caller.UID)
	}
	return x.Set&(SetAtimeNow|SetMtimeNow) != 0 && !own, nil
}

// Owners changes owner and group. A file loses its set-id bits, whoever asks.
func (x *SetAttr) Owners(a *Attr) {
	a.DropSetID(x.Sender())
	if x.Set&SetUID != 0 {
		a.UID = x.UID
	}
	if x.Set&SetGID != 0 {
		a.GID = x.GID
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
	if a.Mode&0o010 != 0 || !who.Super() && !who.In(a.GID) {
		a.Mode &^= ModeSetGID
	}
}

// NewMode sets the mode. Only members of a group may make programs run as the group.
func (x *SetAttr) NewMode(a *Attr) {
	a.Mode = x.Mode
	if !x.Super() && !x.In(a.GID) {
		a.Mode &^= ModeSetGID
	}
}

func (x *SetAttr) Times(a *Attr, now int64) {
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
