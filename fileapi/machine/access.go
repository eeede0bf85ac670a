package machine

import (
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Caller is who asks: a session, and in it a user. User 0 is the superuser.
type Caller struct {
	Session SessionID
	UID     uint32
	GID     uint32
	Groups  []uint32 // beside GID; at most MaxGroups
}

func (w *Caller) Wire(c *wire.Coder) {
	wire.Uvarint(c, &w.Session)
	wire.Uvarint(c, &w.UID)
	wire.Uvarint(c, &w.GID)
	wire.List(c, &w.Groups, MaxGroups, func(g *uint32) { wire.Uvarint(c, g) })
}

func (w *Caller) Sender() *Caller { return w }

func (w *Caller) Super() bool { return w.UID == 0 }

func (w *Caller) In(group uint32) bool { return w.GID == group || slices.Contains(w.Groups, group) }

// Access is what somebody wants to do with an inode.
type Access uint8

// The bits of an access, those of access(2).
const (
	MayExec  Access = 1 // execute a file, search a directory
	MayWrite Access = 2
	MayRead  Access = 4
)

// MayBy reports whether attributes alone allow a caller what he wants. If not, ask: there
// may be an ACL.
func (w *Caller) MayBy(a *Attr, want Access) bool {
	if w.Super() { // he may not execute a file that nobody may
		return want&MayExec == 0 || a.Type == TypeDir || a.Mode&0o111 != 0
	}
	return w.UID == a.UID && want&^Access(a.Mode>>6&7) == 0
}

// mayWriteTo reports whether a directory's attributes alone allow the caller to change its entries.
func (w *Caller) mayWriteTo(dir *Attr) bool {
	const want = MayWrite | MayExec
	return dir.Plain && dir.Links > 0 && (w.Super() || w.Bits(dir)&want == want)
}

// Bits returns what the permission bits allow that apply to the caller.
func (w *Caller) Bits(a *Attr) Access {
	switch {
	case w.UID == a.UID:
		return Access(a.Mode >> 6 & 7)
	case w.In(a.GID):
		return Access(a.Mode >> 3 & 7)
	}
	return Access(a.Mode & 7)
}

// Owns checks that the caller is the owner or the superuser: EPERM.
func (w *Caller) Owns(a *Attr) error {
	if w.Super() || w.UID == a.UID {
		return nil
	}
	return Refuse(store.KindDenied, ReasonOwner, "%v for user %d", a.Ino, w.UID)
}

// MayRemove checks that an entry of dir may be removed or replaced by the
// caller, who may write to dir: in a sticky directory only if the inode or the
// directory is his.
func (w *Caller) MayRemove(dir, x *Attr) error {
	if dir.Mode&ModeSticky == 0 || w.UID == dir.UID {
		return nil
	}
	return w.Owns(x)
}
