package machine

import (
	"encoding/binary"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// The attributes that ACLs are read and written as.
const (
	xattrAccess  = "system.posix_acl_access"
	xattrDefault = "system.posix_acl_default"
)

// aclTag is whom an entry of an ACL is about. Numbers are Linux's.
type aclTag uint16

const (
	aclOwner aclTag = 0x01
	aclUser  aclTag = 0x02
	aclGroup aclTag = 0x04 // the inode's own group
	aclNamed aclTag = 0x08 // another group
	aclMask  aclTag = 0x10
	aclOther aclTag = 0x20
)

const (
	aclVersion = 2
	aclNobody  = ^uint32(0) // the id of entries that need none
	maxACL     = 1024
)

// acl is a POSIX.1e access control list, in the order of its tags and ids.
type acl []aclEntry

type aclEntry struct {
	tag  aclTag
	perm Access
	id   uint32
}

// parseACL reads the form that Linux has for the value of an attribute, little
// endian: u32 version | entries, each u16 tag | u16 permissions | u32 id.
func parseACL(b []byte) (acl, error) {
	bad := refuse(store.KindInvalid, ReasonArgument, "access control list")
	if len(b) < 4 || len(b)%8 != 4 || len(b) > 4+8*maxACL || binary.LittleEndian.Uint32(b) != aclVersion {
		return nil, bad
	}
	var a acl
	for b = b[4:]; len(b) > 0; b = b[8:] {
		e := aclEntry{aclTag(binary.LittleEndian.Uint16(b)), Access(b[2]), binary.LittleEndian.Uint32(b[4:])}
		if e.tag != aclUser && e.tag != aclNamed {
			e.id = aclNobody
		}
		if b[2] > 7 || b[3] != 0 || len(a) > 0 && compareACL(a[len(a)-1], e) >= 0 {
			return nil, bad
		}
		a = append(a, e)
	}
	if !a.valid() {
		return nil, bad
	}
	return a, nil
}

func compareACL(a, b aclEntry) int {
	if a.tag != b.tag {
		return int(a.tag) - int(b.tag)
	}
	return int(int64(a.id) - int64(b.id))
}

// valid reports whether the three entries of the mode are there, and a mask if
// somebody is named.
func (a acl) valid() bool {
	var tags, known aclTag = 0, aclOwner | aclUser | aclGroup | aclNamed | aclMask | aclOther
	for _, e := range a {
		if e.tag&known != e.tag || e.tag&(e.tag-1) != 0 || e.tag == 0 {
			return false
		}
		tags |= e.tag
	}
	const mode = aclOwner | aclGroup | aclOther
	return tags&mode == mode && (tags&(aclUser|aclNamed) == 0 || tags&aclMask != 0)
}

func (a acl) format() []byte {
	b := binary.LittleEndian.AppendUint32(make([]byte, 0, 4+8*len(a)), aclVersion)
	for _, e := range a {
		b = binary.LittleEndian.AppendUint16(b, uint16(e.tag))
		b = binary.LittleEndian.AppendUint16(b, uint16(e.perm))
		b = binary.LittleEndian.AppendUint32(b, e.id)
	}
	return b
}

// of returns the entry of one of the tags that occur once.
func (a acl) of(tag aclTag) *aclEntry {
	for i := range a {
		if a[i].tag == tag {
			return &a[i]
		}
	}
	return nil
}

// groupClass is the entry that the group bits of the mode stand for: the mask if
// there is one.
func (a acl) groupClass() *aclEntry {
	if m := a.of(aclMask); m != nil {
		return m
	}
	return a.of(aclGroup)
}

// granted returns what the list allows a caller who is not the owner. Of several
// entries for his groups, one that allows all he wants is enough.
func (a acl) granted(who *Caller, r *inodeRec, want Access) Access {
	mask := a.groupClass().perm
	for _, e := range a {
		if e.tag == aclUser && e.id == who.UID {
			return e.perm & mask
		}
	}
	member := false
	for _, e := range a {
		if e.tag == aclGroup && who.in(r.GID) || e.tag == aclNamed && who.in(e.id) {
			member = true
			if e.perm&want == want {
				return e.perm & mask
			}
		}
	}
	if member {
		return 0
	}
	return a.of(aclOther).perm
}

// mode returns the permission bits that say the same, as far as they can.
func (a acl) mode() uint16 {
	return uint16(a.of(aclOwner).perm)<<6 | uint16(a.groupClass().perm)<<3 | uint16(a.of(aclOther).perm)
}

// setMode makes the list agree with new permission bits.
func (a acl) setMode(mode uint16) {
	a.of(aclOwner).perm = Access(mode >> 6 & 7)
	a.groupClass().perm = Access(mode >> 3 & 7)
	a.of(aclOther).perm = Access(mode & 7)
}

// minimal reports whether the mode says all that the list does.
func (a acl) minimal() bool { return len(a) == 3 }

// inherit returns the access list and the permission bits of what is made in a
// directory with this default list.
func (a acl) inherit(mode uint16) (acl, uint16) {
	own := slices.Clone(a)
	mode = mode&^ModePerm | own.mode()&mode
	own.setMode(mode)
	return own, mode
}

// acl reads a list as the command has left it: what is made in a directory that was made by
// the same command inherits from that.
func (c *change) acl(n Ino, name string) (acl, error) {
	for i := range c.rows {
		if r := &c.rows[i]; r.col == colXattr && r.n == n && string(r.suffix) == name && r.value != nil {
			return parseACL(r.value.(*valueRec).value)
		}
	}
	return c.view.acl(n, name)
}

// acl reads a list that the inode's flags say is there.
func (v view) acl(n Ino, name string) (acl, error) {
	x, err := load[valueRec](v, colXattr, n, []byte(name), "attribute row")
	if err != nil {
		return nil, err
	}
	if x == nil {
		return nil, store.Errorf(store.KindCorrupt, "read access control list", "%v has no %s", n, name)
	}
	a, err := parseACL(x.value)
	if err != nil {
		return nil, store.Errorf(store.KindCorrupt, "read access control list", "%v", n)
	}
	return a, nil
}
