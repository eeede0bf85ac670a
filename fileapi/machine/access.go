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

func (w *Caller) wire(c *wire.Coder) {
	wire.Uvarint(c, &w.Session)
	wire.Uvarint(c, &w.UID)
	wire.Uvarint(c, &w.GID)
	wire.List(c, &w.Groups, MaxGroups, func(g *uint32) { wire.Uvarint(c, g) })
}

func (w *Caller) caller() *Caller { return w }

func (w *Caller) super() bool { return w.UID == 0 }

func (w *Caller) in(group uint32) bool { return w.GID == group || slices.Contains(w.Groups, group) }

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
	if w.super() { // he may not execute a file that nobody may
		return want&MayExec == 0 || a.Type == TypeDir || a.Mode&0o111 != 0
	}
	return w.UID == a.UID && want&^Access(a.Mode>>6&7) == 0
}

// may checks an access by permission bits or ACL: EACCES.
func (v view) may(who *Caller, r *inodeRec, want Access) error {
	if who.MayBy(&r.Attr, want) {
		return nil
	}
	if who.super() {
		return refuse(store.KindDenied, ReasonAccess, "%v", r.Ino)
	}
	granted, err := v.granted(who, r, want)
	if err == nil && want&^granted != 0 {
		err = refuse(store.KindDenied, ReasonAccess, "%v for user %d", r.Ino, who.UID)
	}
	return err
}

// granted returns what the bits that apply to the caller allow. The first class
// that he is in decides, though a later one may allow more.
func (v view) granted(who *Caller, r *inodeRec, want Access) (Access, error) {
	if who.UID != r.UID && r.flags&flagACL != 0 {
		a, err := v.acl(r.Ino, xattrAccess)
		if err != nil {
			return 0, err
		}
		return a.granted(who, r, want), nil
	}
	return who.bits(&r.Attr), nil
}

// mayWriteTo reports whether a directory's attributes alone allow the caller to change its entries.
func (w *Caller) mayWriteTo(dir *Attr) bool {
	const want = MayWrite | MayExec
	return dir.Plain && dir.Links > 0 && (w.super() || w.bits(dir)&want == want)
}

// bits returns what the permission bits allow that apply to the caller.
func (w *Caller) bits(a *Attr) Access {
	switch {
	case w.UID == a.UID:
		return Access(a.Mode >> 6 & 7)
	case w.in(a.GID):
		return Access(a.Mode >> 3 & 7)
	}
	return Access(a.Mode & 7)
}

// owns checks that the caller is the owner or the superuser: EPERM.
func (w *Caller) owns(a *Attr) error {
	if w.super() || w.UID == a.UID {
		return nil
	}
	return refuse(store.KindDenied, ReasonOwner, "%v for user %d", a.Ino, w.UID)
}

// mayRemove checks that an entry of dir may be removed or replaced by the
// caller, who may write to dir: in a sticky directory only if the inode or the
// directory is his.
func (w *Caller) mayRemove(dir, x *Attr) error {
	if dir.Mode&ModeSticky == 0 || w.UID == dir.UID {
		return nil
	}
	return w.owns(x)
}
